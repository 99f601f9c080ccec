#include "actors/controllers/devices/claim_release.h"

#include "actors/controllers/common/commands.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/object/pod_claims.h"

const struct object *claim_live_pod(struct world *w, istr ns, struct mp reference)
{
    const struct object *pod = world_get(w, kind_pod, ns, mp_str(mp_get(reference, "name")));
    struct uid uid;
    bool is_same = pod && owner_reference_uid(reference, &uid) && uid_equal(&uid, &pod->id->uid);
    return is_same && !pod_is_done_with_claims(pod) ? pod : NULL;
}

struct mp claim_owning_pod(const struct object *claim)
{
    struct mp owner = body_controller(claim->body);
    bool is_pod = mp_is(mp_get(owner, "apiVersion"), "v1") && mp_is(mp_get(owner, "kind"), "Pod");
    return is_pod ? owner : (struct mp){0};
}

static bool claim_outlives_owner(struct world *w, const struct object *claim)
{
    struct mp owner = claim_owning_pod(claim);
    return !claim->deleted_s && owner.type == MP_MAP && !claim_live_pod(w, claim->id->ns, owner);
}

static void claim_delete(struct work_item *item, const struct object *claim)
{
    struct command *c = command_on_version(COMMAND_DELETE, claim, item->queue->user, 0);
    /* Without other finalizers, a single event frees the devices and removes the claim. */
    if (doc_path(claim->body, "metadata.finalizers").count == 1)
        c->body = body_without_finalizer(claim->body, RESOURCE_CLAIM_FINALIZER);
    work_item_send(item, c);
}

static void claim_set_consumers(struct work_item *item, const struct object *claim,
                                const struct record_list *consumers, bool deallocates)
{
    struct command *c = command_on_version(COMMAND_STATUS, claim, item->queue->user, 0);
    c->status = record_doc(FIELD_EDIT(NULL, doc_root(status_doc(claim->status)),
                                      OMIT_EMPTY(FIELD_LIST("reservedFor", consumers)),
                                      FIELD_IF(deallocates, FIELD_REMOVED("allocation")),
                                      FIELD_IF(deallocates, FIELD_REMOVED("devices"))));
    if (deallocates) c->body = body_without_finalizer(claim->body, RESOURCE_CLAIM_FINALIZER);
    work_item_send(item, c);
}

void claim_release(struct work_item *item, struct world *w, const struct object *claim)
{
    record_list_auto struct record_list kept = {0};
    bool has_stale = false;
    mp_each(it, status_path(claim->status, "reservedFor")) {
        if (claim_consumer_is_pod(it.value) && !claim_live_pod(w, claim->id->ns, it.value))
            has_stale = true;
        else
            record_list_add(&kept, FIELD_VALUE(NULL, it.value));
    }
    /* An allocation that has had no consumer yet stays, and so does one that no scheduler has made. */
    bool deallocates = !kept.count && (has_stale || claim->deleted_s) &&
                       body_has_finalizer(claim->body, RESOURCE_CLAIM_FINALIZER);
    /* A policy that refuses the deletion must not keep the devices allocated. */
    bool frees_first = item->is_retry && has_stale;
    if (!kept.count && !frees_first && claim_outlives_owner(w, claim))
        claim_delete(item, claim);
    else if (has_stale || deallocates)
        claim_set_consumers(item, claim, &kept, deallocates);
}
