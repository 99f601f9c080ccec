#include "proto/object/pod_claims.h"

#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"
#include "proto/scalar/names.h"

#include <stdio.h>

enum { CLAIM_PREFIX_MAX = 57 };

struct pod_claim pod_claims(const struct object *pod)
{
    struct mp extended = status_path(pod->status, EXTENDED_CLAIM_STATUS);
    if (!pod_body_has_resource_claims(pod->body)) return (struct pod_claim){.extended = extended};
    return (struct pod_claim){.extended = extended,
                              .entries = mp_items(doc_path(pod->body, "spec.resourceClaims")),
                              .status = pod->status,
                              .statuses = status_path(pod->status, "resourceClaimStatuses")};
}

struct pod_claim pod_claims_in(struct mp spec, struct mp status)
{
    return (struct pod_claim){.extended = mp_get(status, EXTENDED_CLAIM_STATUS),
                              .entries = mp_items(mp_get(spec, "resourceClaims")),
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
    *c = (struct pod_claim){.name = STR(EXTENDED_CLAIM_ENTRY),
                            .claim = mp_str(mp_get(c->extended, "resourceClaimName")),
                            .is_extended = true};
    return c->claim.n > 0;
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
             is_cut ? "" : "-", GENERATED_CLAIM_SUFFIX, suffix);
}

struct str extended_claim_name(const struct object *pod, char space[GENERATED_CLAIM_NAME])
{
    struct str name = mp_str(status_path(pod->status, EXTENDED_CLAIM_STATUS ".resourceClaimName"));
    if (name.n) return name;
    /* No entry of the pod makes this many attempts, so none gets the same name. */
    generated_claim_name(pod, STR("extended-resources"), UINT8_MAX, space);
    return str_of(space);
}

bool extended_claim_maps(struct mp status, struct str container, struct str resource)
{
    mp_each(it, mp_get(status, "requestMappings"))
        if (str_eq(mp_str(mp_get(it.value, "resourceName")), resource) &&
            (!container.n || str_eq(mp_str(mp_get(it.value, "containerName")), container)))
            return true;
    return false;
}

bool claim_owners_name_pod(struct mp owners, const struct uid *pod)
{
    char uid[UID_TEXT];
    uid_text(pod, uid);
    return mp_is(mp_get(owners_controller(owners), "uid"), uid);
}

bool claim_consumers_name_pod(struct mp reserved_for, const struct uid *pod)
{
    char uid[UID_TEXT];
    uid_text(pod, uid);
    mp_each(it, reserved_for)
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
