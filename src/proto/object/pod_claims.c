#include "proto/object/pod_claims.h"

#include "proto/object/object_fields.h"
#include "proto/object/pod.h"

struct pod_claim pod_claims(const struct object *pod)
{
    if (!pod_body_has_resource_claims(pod->body)) return (struct pod_claim){0};
    return (struct pod_claim){.entries = mp_items(doc_path(pod->body, "spec.resourceClaims")),
                              .status = pod->status,
                              .statuses = status_path(pod->status, "resourceClaimStatuses")};
}

struct pod_claim pod_claims_in(struct mp spec, struct mp status)
{
    return (struct pod_claim){.entries = mp_items(mp_get(spec, "resourceClaims")),
                              .statuses = mp_get(status, "resourceClaimStatuses")};
}

/* Reads the name of the generated claim from the status. Returns false if the entry needs no claim. */
static bool pod_claim_read_status(struct pod_claim *c)
{
    /* The search continues behind the last match, because both lists usually have the same order. */
    struct mp_iter *it = &c->next_status;
    for (uint32_t left = mp_items(c->statuses).left; left; left--) {
        if (!it->left) *it = mp_items(c->statuses);
        if (!mp_iter_next(it) || !str_eq(mp_str(mp_get(it->value, "name")), c->name)) continue;
        c->claim = mp_str(status_value(c->status, mp_get(it->value, "resourceClaimName")));
        return c->claim.n > 0;
    }
    return true;
}

bool pod_claim_next(struct pod_claim *c)
{
    while (mp_iter_next(&c->entries)) {
        struct mp entry = c->entries.value;
        c->name = mp_str(mp_get(entry, "name"));
        c->claim = mp_str(mp_get(entry, "resourceClaimName"));
        c->template = mp_str(mp_get(entry, "resourceClaimTemplateName"));
        if (c->claim.n || pod_claim_read_status(c)) return true;
    }
    return false;
}

bool pod_uses_resource_claim(const struct object *pod, struct str claim)
{
    for (struct pod_claim c = pod_claims(pod); pod_claim_next(&c);)
        if (c.claim.n && str_eq(c.claim, claim)) return true;
    return false;
}

bool pod_is_done_with_claims(const struct object *pod)
{
    return pod_is_finished(pod) || (pod->deleted_s && !pod->node);
}

bool claim_owners_name_pod(struct mp owners, const struct uid *pod)
{
    char uid[UID_TEXT];
    uid_text(pod, uid);
    for (struct mp_iter it = mp_items(owners); mp_iter_next(&it);)
        if (mp_bool(mp_get(it.value, "controller"), false))
            return mp_is(mp_get(it.value, "uid"), uid);
    return false;
}

bool claim_consumers_name_pod(struct mp reserved_for, const struct uid *pod)
{
    char uid[UID_TEXT];
    uid_text(pod, uid);
    for (struct mp_iter it = mp_items(reserved_for); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "uid"), uid)) return true;
    return false;
}

bool claim_consumer_is_pod(struct mp consumer)
{
    return !mp_str(mp_get(consumer, "apiGroup")).n && mp_is(mp_get(consumer, "resource"), "pods");
}

struct doc *claim_status_with_consumer(struct doc *status, const struct ident *pod)
{
    return replace_field(
        status, FIELD_ARRAY("reservedFor", FIELD_ITEMS_OF(doc_path(status, "reservedFor")),
                            RECORD(FIELD_TEXT("resource", "pods"), FIELD_TEXT("name", pod->name),
                                   FIELD_UID("uid", &pod->uid))));
}
