/* Relates ResourceClaims to the extended resources that quotas limit. */
#include "actors/admission/quotas/quota.h"

#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"
#include "proto/object/pod_claims.h"

void quota_entry_find_classes(struct quota_entry *entry, struct world *w)
{
    struct measure *m = &entry->measure;
    record_list_auto struct record_list names = {0};
    if (m->of != MEASURE_REQUEST || !m->what.n || !memchr(m->what.p, '/', m->what.n)) return;
    for (struct actor *a = world_first(w, kind_deviceclass, NULL); a; a = world_next(a, NULL))
        if (str_eq(mp_str(doc_path(a->object->body, "spec.extendedResourceName")), m->what))
            record_list_add(&names, FIELD_TEXT(NULL, object_name(a->object)));
    buf_clear(&entry->classes);
    record_write(&entry->classes, FIELD_LIST(NULL, &names));
    m->classes = mp_read_buf(&entry->classes);
}

/* Anybody can write the annotation and the owner. The name ensures that a pod's requests cover only one claim. */
static bool claim_is_for_resources_of(const struct object *pod, struct str name,
                                      const struct doc *body)
{
    char space[GENERATED_CLAIM_NAME];
    struct uid owner;
    return !pod_is_finished(pod) && body_controller_uid(body, &owner) &&
           uid_equal(&owner, &pod->id->uid) &&
           mp_is(mp_get(doc_path(body, "metadata.annotations"), EXTENDED_CLAIM_ANNOTATION),
                 "true") &&
           str_eq(extended_claim_name(pod, space), name);
}

const struct object *quota_claim_owner(struct world *w, const struct kind *kind, istr ns,
                                       struct str name, const struct doc *body)
{
    struct uid uid;
    if (kind != kind_resourceclaim || !body_controller_uid(body, &uid)) return NULL;
    const struct actor *a = world_by_uid(w, &uid);
    bool is_pod = a && a->object && a->kind == kind_pod && a->ns == ns;
    return is_pod && claim_is_for_resources_of(a->object, name, body) ? a->object : NULL;
}

const struct object *quota_owned_claim(struct world *w, const struct object *pod)
{
    char space[GENERATED_CLAIM_NAME];
    if (!pod || !world_count(w, kind_resourceclaim)) return NULL;
    const struct object *claim =
        world_get(w, kind_resourceclaim, pod->id->ns, extended_claim_name(pod, space));
    return claim && claim_is_for_resources_of(pod, object_name(claim), claim->body) ? claim : NULL;
}

int64_t quota_entry_overlap(const struct quota_entry *entry, const struct doc *owner)
{
    if (!owner || !entry->amount || !measure_is_of_classes(&entry->measure)) return 0;
    doc_auto struct doc *whole = doc_whole(owner);
    int64_t requested = measure_amount(&entry->measure, doc_root(whole));
    return requested < entry->amount ? requested : entry->amount;
}
