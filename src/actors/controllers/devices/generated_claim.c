#include "actors/controllers/devices/generated_claim.h"

#include "base/mem.h"
#include "proto/object/object_fields.h"

struct doc *generated_claim_body(const struct object *pod, struct str entry, const char *name,
                                 const struct object *template)
{
    struct mp spec = doc_path(template->body, "spec"), metadata = mp_get(spec, "metadata");
    struct str prefix = {name, strlen(name) - GENERATED_CLAIM_SUFFIX};
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_TEXT("generateName", prefix),
                                FIELD_COPY("labels", metadata),
                                FIELD_EDIT("annotations", mp_get(metadata, "annotations"),
                                           FIELD_TEXT(POD_CLAIM_ANNOTATION, entry)),
                                FIELD_ARRAY("ownerReferences", FIELD_CLAIM_OWNER(pod))),
                      FIELD_COPY("spec", spec));
}

bool generated_claim_is_for(const struct object *claim, const struct object *pod, struct str entry)
{
    /* A mutating webhook may have removed the annotation. */
    struct mp noted = mp_get(doc_path(claim->body, "metadata.annotations"), POD_CLAIM_ANNOTATION);
    return resource_claim_is_owned_by(claim, pod) &&
           (noted.type == MP_END || str_eq(mp_str(noted), entry));
}

struct doc *pod_status_with_claim(struct doc *status, struct str entry, const char *name)
{
    record_list_auto struct record_list list = {0};
    mp_each(it, doc_path(status, "resourceClaimStatuses"))
        if (!str_eq(mp_str(mp_get(it.value, "name")), entry))
            record_list_add(&list, FIELD_VALUE(NULL, it.value));
    record_list_add(&list,
                    RECORD(FIELD_TEXT("name", entry), FIELD_TEXT("resourceClaimName", name)));
    return replace_field(status, FIELD_LIST("resourceClaimStatuses", &list));
}
