/* Evicts the pods that use a device with a NoExecute taint, once their claim no longer tolerates it. The taint comes
 * from the device's slice or from a DeviceTaintRule. The work items are claims, and rules for their status. */
#include "actors/controllers/devices/device_taints.h"

#include "actors/controllers/common/ages.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/devices/claim_release.h"
#include "kube/selector/taints.h"
#include "proto/object/pod_claims.h"
#include "proto/scalar/timefmt.h"

static struct device_taints *device_taints_of(struct reconciler *r)
{
    return container_of(r, struct device_taints, reconciler);
}

/* A key is valid until the next one is built. Without a device, it stands for the pool. */
static struct str taint_key(struct device_taints *t, struct mp driver, struct mp pool,
                            struct mp device)
{
    buf_clear(&t->key);
    mp_put_str(&t->key, mp_str(driver));
    mp_put_str(&t->key, mp_str(pool));
    mp_put_str(&t->key, mp_str(device));
    return buf_str(&t->key);
}

static struct str key_in_slice(struct device_taints *t, const struct object *slice,
                               struct mp device)
{
    return taint_key(t, doc_path(slice->body, "spec.driver"),
                     doc_path(slice->body, "spec.pool.name"), mp_get(device, "name"));
}

static struct str key_of_result(struct device_taints *t, struct mp result)
{
    return taint_key(t, mp_get(result, "driver"), mp_get(result, "pool"), mp_get(result, "device"));
}

static struct mp allocation_results(const struct object *claim)
{
    return claim ? status_path(claim->status, "allocation.devices.results") : (struct mp){0};
}

/* --- when to evict --- */

int64_t taint_tolerated_s(struct mp taint, struct mp tolerations)
{
    int64_t shortest_s = -1;
    mp_each(it, tolerations) {
        if (!toleration_matches(it.value, taint)) continue;
        int64_t seconds = mp_i64(mp_get(it.value, "tolerationSeconds"), NEVER_S);
        if (seconds > NEVER_S / 2) return NEVER_S;
        if (shortest_s < 0 || seconds < shortest_s) shortest_s = seconds < 0 ? 0 : seconds;
    }
    return shortest_s < 0 ? 0 : shortest_s;
}

/* Returns the seconds until a taint of this slice or rule may evict. */
static int64_t taint_left_s(struct system *s, const struct object *source, struct mp taint,
                            struct mp tolerations)
{
    if (!mp_is(mp_get(taint, "effect"), "NoExecute")) return NEVER_S;
    int64_t tolerated_s = taint_tolerated_s(taint, tolerations),
            added_s = time_parse_s(mp_str(mp_get(taint, "timeAdded")));
    if (tolerated_s == NEVER_S) return NEVER_S;
    /* Earlier versions stored taints without a time. */
    if (!added_s) added_s = source->id->created_s;
    uint64_t left_ms = controller_age_left_ms(s, source, added_s, tolerated_s);
    return (int64_t)(left_ms + 999) / 1000;
}

static int64_t device_left_s(struct system *s, const struct object *slice, struct mp device,
                             struct mp tolerations)
{
    int64_t first_s = NEVER_S;
    mp_each(it, mp_get(device, "taints")) {
        int64_t left_s = taint_left_s(s, slice, it.value, tolerations);
        if (left_s < first_s) first_s = left_s;
    }
    return first_s;
}

static int64_t result_left_s(struct system *s, const struct object *slice, struct mp result)
{
    struct str name = mp_str(mp_get(result, "device"));
    mp_each(it, doc_path(slice->body, "spec.devices"))
        if (str_eq(mp_str(mp_get(it.value, "name")), name))
            return device_left_s(s, slice, it.value, mp_get(result, "tolerations"));
    return NEVER_S;
}

bool slice_is_outdated(struct device_taints *t, const struct object *slice)
{
    int64_t own = mp_i64(doc_path(slice->body, "spec.pool.generation"), 0);
    const struct sorted_entry *e =
        sorted_index_first(&t->pools, key_in_slice(t, slice, (struct mp){0}), NULL);
    for (; e; e = sorted_index_next(e))
        if (mp_i64(doc_path(e->actor->object->body, "spec.pool.generation"), 0) > own) return true;
    return false;
}

static void item_recheck(struct work_item *item, int64_t left_s)
{
    if (left_s <= 0 || left_s > TAINT_RECHECK_S) left_s = TAINT_RECHECK_S;
    work_item_requeue_at(item, item->queue->now_ms + (uint64_t)left_s * 1000);
}

/* Returns a rule whose taint evicts the claim's pods now, and puts all such rules into `names`, unless that is NULL.
 * The index only finds the rules. Their stored versions decide, so that a rule that was just changed or deleted evicts
 * nothing. */
static const struct object *evicting_rule(struct device_taints *t, struct work_item *item,
                                          const struct object *claim, struct map *names)
{
    const struct object *evicting = NULL;
    mp_each(it, allocation_results(claim)) {
        const struct device_id id = device_id_of_result(it.value);
        for (const struct taint_rule *r = NULL; (r = taint_rules_next(&t->rules, &id, r));) {
            struct object *rule =
                world_get(t->reconciler.world, kind_devicetaintrule, NULL, r->name);
            if (!rule || !taint_selector_matches(doc_path(rule->body, "spec.deviceSelector"), &id))
                continue;
            int64_t left_s =
                taint_left_s(t->reconciler.system, rule, doc_path(rule->body, "spec.taint"),
                             mp_get(it.value, "tolerations"));
            if (left_s == NEVER_S) continue;
            rule_report_outdate(t, rule);
            if (left_s > 0) item_recheck(item, left_s);
            if (left_s > 0) continue;
            evicting = rule;
            if (names) map_put(names, rule->id->name, rule->id->name_len, rule);
        }
    }
    return evicting;
}

/* Returns the slice whose taint evicts the claim's pods now. If one may do so later, the item is queued again. */
static const struct object *evicting_slice(struct device_taints *t, struct work_item *item,
                                           const struct object *claim)
{
    mp_each(it, allocation_results(claim)) {
        const struct sorted_entry *e =
            sorted_index_first(&t->tainted, key_of_result(t, it.value), NULL);
        for (; e; e = sorted_index_next(e)) {
            int64_t left_s = result_left_s(t->reconciler.system, e->actor->object, it.value);
            if (left_s == NEVER_S) continue;
            if (left_s <= 0 && !slice_is_outdated(t, e->actor->object)) return e->actor->object;
            item_recheck(item, left_s);
        }
    }
    return NULL;
}

const struct object *evictable_pod(struct world *w, const struct object *claim, struct mp consumer)
{
    const struct object *pod = claim_live_pod(w, claim->id->ns, consumer);
    return pod && pod->node && !pod->deleted_s && pod_uses_resource_claim(pod, object_name(claim))
               ? pod
               : NULL;
}

static void device_taints_reconcile(struct reconciler *r, struct work_item *item)
{
    struct device_taints *t = device_taints_of(r);
    if (item->kind == kind_devicetaintrule) {
        rule_report_reconcile(t, item);
        return;
    }
    const struct object *claim = world_get(r->world, item->kind, item->ns, work_item_name(item));
    const struct object *source = evicting_rule(t, item, claim, NULL);
    if (!source) source = evicting_slice(t, item, claim);
    if (!source) return;
    mp_each(it, status_path(claim->status, "reservedFor")) {
        const struct object *pod = evictable_pod(r->world, claim, it.value);
        if (!pod) continue;
        recorder_event(t->recorder, pod, "Normal", "DeviceTaintManagerEviction",
                       "Marking for deletion");
        struct command *c =
            command_condition(pod, r->queue.user, source->revision, "DisruptionTarget", "True",
                              "DeletionByDeviceTaintManager",
                              "Device Taint manager: deleting due to NoExecute taint");
        c->op = COMMAND_DELETE;
        work_item_send(item, c);
    }
    work_item_poll_at(item, r->queue.now_ms + (uint64_t)TAINT_RECHECK_S * 1000);
}

static void device_taints_answered(struct reconciler *r, struct work_item *item,
                                   const struct command *command, const struct result *result)
{
    if (command->op != COMMAND_DELETE || result->http >= 400 || !command->held ||
        command->held->deleted_s)
        return;
    struct map rules = {0};
    const struct object *rule;
    evicting_rule(device_taints_of(r), item,
                  world_get(r->world, item->kind, item->ns, work_item_name(item)), &rules);
    for (size_t i = 0; (rule = map_next(&rules, &i));)
        rule_report_count_eviction(device_taints_of(r), rule);
    map_free(&rules);
}

/* --- the indexes --- */

static void index_rule(struct device_taints *t, const struct change *change)
{
    const struct object *rule = change->after;
    struct str name = object_name(change_object(change));
    bool evicts = rule && mp_is(doc_path(rule->body, "spec.taint.effect"), "NoExecute");
    if (taint_rules_set(&t->rules, name, evicts ? rule->body : NULL) && evicts)
        work_queue_scan(&t->reconciler.queue, kind_resourceclaim, NULL, NULL, change->revision);
    rule_report_changed(t, change);
}

static bool device_taints_exist(const struct device_taints *t)
{
    return t->tainted.entries.count || t->rules.by_name.count;
}

static void index_slice(struct device_taints *t, const struct object *slice, int sign)
{
    struct reconciler *r = &t->reconciler;
    if (!slice) return;
    sorted_index_update(&t->pools, r->world, key_in_slice(t, slice, (struct mp){0}), slice, sign);
    mp_each(it, doc_path(slice->body, "spec.devices")) {
        if (device_left_s(t->reconciler.system, slice, it.value, (struct mp){0}) == NEVER_S)
            continue;
        struct str key = key_in_slice(t, slice, it.value);
        sorted_index_update(&t->tainted, r->world, key, slice, sign);
        if (sign > 0) sorted_index_queue(&t->holders, key, &r->queue, slice->revision);
    }
}

static void index_holder(struct device_taints *t, const struct object *claim, int sign)
{
    mp_each(it, allocation_results(claim))
        sorted_index_update(&t->holders, t->reconciler.world, key_of_result(t, it.value), claim,
                            sign);
}

static void device_taints_changed(struct reconciler *r, const struct change *change)
{
    struct device_taints *t = device_taints_of(r);
    const struct object *o = change_object(change);
    if (o->id->kind == kind_resourceslice) {
        index_slice(t, change->before, -1);
        index_slice(t, change->after, 1);
    }
    if (o->id->kind == kind_devicetaintrule) index_rule(t, change);
    if (o->id->kind != kind_resourceclaim) return;
    struct mp results = allocation_results(change->after);
    if (!str_eq(allocation_results(change->before).raw, results.raw)) {
        index_holder(t, change->before, -1);
        index_holder(t, change->after, 1);
    }
    if (results.count && device_taints_exist(t))
        work_queue_add(&r->queue, kind_resourceclaim, o->id->ns, object_name(o), change->revision);
}

static void device_taints_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_devicetaintrule);
    if (device_taints_exist(device_taints_of(r))) work_queue_add_all(&r->queue, kind_resourceclaim);
}

static void device_taints_restored(struct reconciler *r)
{
    struct device_taints *t = device_taints_of(r);
    sorted_index_clear(&t->pools);
    sorted_index_clear(&t->tainted);
    sorted_index_clear(&t->holders);
    taint_rules_free(&t->rules);
    rule_reports_clear(t);
}

static void device_taints_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    device_taints_of(r)->recorder =
        recorder_new(r->system, "device-taint-eviction-controller", r->queue.user);
}

static void device_taints_free(struct reconciler *r)
{
    device_taints_restored(r);
    buf_free(&device_taints_of(r)->key);
    recorder_free(device_taints_of(r)->recorder);
}

static const struct reconciler_type device_taints_type = {
    .name = "device-taint-eviction",
    .user = "system:serviceaccount:kube-system:device-taint-eviction-controller",
    .size = sizeof(struct device_taints),
    .takes = "resourceslices.resource.k8s.io devicetaintrules.resource.k8s.io "
             "resourceclaims.resource.k8s.io",
    .respects_budget = true,
    .init = device_taints_init,
    .free = device_taints_free,
    .changed = device_taints_changed,
    .restored = device_taints_restored,
    .add_all = device_taints_add_all,
    .reconcile = device_taints_reconcile,
    .answered = device_taints_answered};
const struct controller device_taints_controller = {.duties = {"device-taint-eviction"},
                                                    .reconciler = &device_taints_type};
