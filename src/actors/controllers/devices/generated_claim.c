#include "actors/controllers/devices/generated_claim.h"

#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

#include <stdio.h>

enum { CLAIM_SUFFIX = 5, CLAIM_PREFIX_MAX = 57 };

void generated_claim_name(const struct object *pod, struct str entry, uint8_t attempt,
                          char out[GENERATED_CLAIM_NAME])
{
    const struct digest_part parts[] = {
        {&pod->id->uid, sizeof pod->id->uid}, {&attempt, 1}, {str_not_null(entry.p), entry.n}};
    char suffix[11];
    name_of_hash(digest_of_parts(parts, COUNT_OF(parts)).lane[0], suffix);
    struct str owner = object_name(pod);
    size_t length = owner.n + entry.n + 2;
    bool is_cut = length > CLAIM_PREFIX_MAX;
    if (is_cut) {
        /* Both names are shortened in proportion. The result must neither start with a dash nor have one after a
         * dot. */
        if (owner.n > 1) owner.n = owner.n * CLAIM_PREFIX_MAX / length;
        entry.n = entry.n * CLAIM_PREFIX_MAX / length;
        if (str_ends(owner, ".")) owner.n--;
    }
    snprintf(out, GENERATED_CLAIM_NAME, "%.*s-%.*s%s%.*s", STR_ARGS(owner), STR_ARGS(entry),
             is_cut ? "" : "-", CLAIM_SUFFIX, suffix);
}

struct doc *generated_claim_body(const struct object *pod, struct str entry, const char *name,
                                 const struct object *template)
{
    struct mp spec = doc_path(template->body, "spec"), metadata = mp_get(spec, "metadata");
    struct str prefix = {name, strlen(name) - CLAIM_SUFFIX};
    /* The reference does not block the pod's deletion, because the claim itself waits for the pod. */
    struct record_field owner =
        RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Pod"),
               FIELD_TEXT("name", object_name(pod)), FIELD_UID("uid", &pod->id->uid),
               FIELD_BOOL("controller", true));
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_TEXT("generateName", prefix),
                                FIELD_COPY("labels", metadata),
                                FIELD_EDIT("annotations", mp_get(metadata, "annotations"),
                                           FIELD_TEXT(POD_CLAIM_ANNOTATION, entry)),
                                FIELD_ARRAY("ownerReferences", owner)),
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
    for (struct mp_iter it = mp_items(doc_path(status, "resourceClaimStatuses"));
         mp_iter_next(&it);)
        if (!str_eq(mp_str(mp_get(it.value, "name")), entry))
            record_list_add(&list, FIELD_VALUE(NULL, it.value));
    record_list_add(&list,
                    RECORD(FIELD_TEXT("name", entry), FIELD_TEXT("resourceClaimName", name)));
    return replace_field(status, FIELD_LIST("resourceClaimStatuses", &list));
}
