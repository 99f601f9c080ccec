/* Decides commands for ResourceClaims, ResourceSlices and DeviceTaintRules. */
#include "actors/admission/plugins/device_admin.h"
#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/object_fields.h"

void resource_claim_decide(struct world *w, const struct actor *a, const struct command *c,
                           int64_t now_ms, struct decision *out)
{
    if (c->op == COMMAND_STATUS && a->object && !device_admin_allows_status(w, a, c->status, out))
        return;
    object_decide(w, a, c, now_ms, out);
}

static bool same_text_at(struct mp a, struct mp b, const char *key)
{
    return str_eq(mp_str(mp_get(a, key)), mp_str(mp_get(b, key)));
}

/* Returns the time at which the stored slice, which may be NULL, got this taint on this device, or MP_END. */
static struct mp stored_taint_time(const struct object *slice, struct mp device, struct mp taint)
{
    struct mp devices = doc_path(slice ? slice->body : NULL, "spec.devices");
    mp_each(it, devices) {
        if (!same_text_at(it.value, device, "name")) continue;
        mp_each(old, mp_get(it.value, "taints"))
            if (same_text_at(old.value, taint, "key") && same_text_at(old.value, taint, "value") &&
                same_text_at(old.value, taint, "effect"))
                return mp_get(old.value, "timeAdded");
    }
    return (struct mp){0};
}

/* Returns a new reference to the body in which every taint has a timeAdded, from which tolerations count. */
static struct doc *slice_with_taint_times(const struct object *old, struct doc *body, int64_t now_s)
{
    record_list_auto struct record_list devices = {0};
    bool changes = false;
    mp_each(it, doc_path(body, "spec.devices")) {
        record_list_auto struct record_list taints = {0};
        mp_each(taint, mp_get(it.value, "taints")) {
            struct mp added = mp_get(taint.value, "timeAdded");
            changes |= added.type != MP_STR;
            if (added.type != MP_STR) added = stored_taint_time(old, it.value, taint.value);
            record_list_add(&taints,
                            FIELD_EDIT(NULL, taint.value,
                                       added.type == MP_STR ? FIELD_VALUE("timeAdded", added)
                                                            : FIELD_TIME("timeAdded", now_s)));
        }
        record_list_add(&devices,
                        FIELD_EDIT(NULL, it.value, OMIT_EMPTY(FIELD_LIST("taints", &taints))));
    }
    return changes ? edit_field(body, FIELD_LIST("spec.devices", &devices)) : doc_ref(body);
}

void resource_slice_decide(struct world *w, const struct actor *a, const struct command *c,
                           int64_t now_ms, struct decision *out)
{
    struct command complete = *c;
    complete.body = slice_with_taint_times(a->object, c->body, now_ms / 1000);
    object_decide(w, a, &complete, now_ms, out);
    doc_unref(complete.body);
}

/* Tolerations count from timeAdded, so it restarts when the effect changes, unless the client has changed it too. */
void device_taint_rule_decide(struct world *w, const struct actor *a, const struct command *c,
                              int64_t now_ms, struct decision *out)
{
    struct command complete = *c;
    struct mp taint = doc_path(c->body, "spec.taint"), added = mp_get(taint, "timeAdded");
    struct mp old = doc_path(a->object ? a->object->body : NULL, "spec.taint");
    struct mp old_added = mp_get(old, "timeAdded");
    bool keeps_effect = old_added.type == MP_STR && same_text_at(old, taint, "effect");
    doc_auto struct doc *dated = NULL;
    if (taint.type == MP_MAP && (added.type != MP_STR || mp_same(added, old_added)))
        dated =
            edit_field(c->body, keeps_effect ? FIELD_VALUE("spec.taint.timeAdded", old_added)
                                             : FIELD_TIME("spec.taint.timeAdded", now_ms / 1000));
    if (dated) complete.body = dated;
    object_decide(w, a, &complete, now_ms, out);
}
