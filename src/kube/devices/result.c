/* Writes the status.allocation of a claim. */
#include "kube/devices/attempt.h"
#include "kube/devices/capacity.h"
#include "proto/scalar/quantity.h"
#include "proto/scalar/timefmt.h"

#include <assert.h>

/* The part of a solution that belongs to one claim. */
struct claim_result {
    const struct device_request *requests, *requests_end;
    const struct device_candidate *picks[CLAIM_DEVICES_MAX];
    uint32_t pick_count;
    struct mp config;
    struct str node;
    const struct uid *uid;
    int64_t now_s;
};

static void result_put_text(struct buf *out, const char *key, struct str text)
{
    mp_put_z(out, key);
    mp_put_str(out, text);
}

/* Appends a key and a list or map, unless that is empty. Returns the number of pairs appended. */
static uint32_t result_put_filled(struct buf *out, const char *key, struct mp value)
{
    if (!mp_items(value).left) return 0;
    mp_put_z(out, key);
    mp_put(out, value);
    return 1;
}

/* Works like result_put_filled for a list of encoded items. */
static uint32_t result_put_list(struct buf *out, const char *key, const struct buf *items,
                                uint32_t count)
{
    if (!count) return 0;
    mp_put_z(out, key);
    mp_put_array(out, count);
    mp_put_raw(out, buf_str(items));
    return 1;
}

static void result_put_share_id(const struct claim_result *r, uint32_t index, struct buf *out)
{
    const struct digest_part parts[] = {
        {r->uid, sizeof *r->uid}, {&r->now_s, sizeof r->now_s}, {&index, sizeof index}};
    struct digest digest = digest_of_parts(parts, COUNT_OF(parts));
    struct uid id;
    char text[UID_TEXT];
    memcpy(id.bytes, &digest, sizeof id.bytes);
    /* These bits mark a random UUID. */
    id.bytes[6] = (id.bytes[6] & 0x0f) | 0x40;
    id.bytes[8] = (id.bytes[8] & 0x3f) | 0x80;
    uid_text(&id, text);
    result_put_text(out, "shareID", str_of(text));
}

static void result_put_consumed(const struct device_candidate *c, struct buf *out)
{
    mp_put_z(out, "consumedCapacity");
    mp_put_map(out, c->share_count);
    for (uint32_t i = 0; i < c->share_count; i++) {
        const struct device_counter *capacity = c->shares[i].counter;
        buf_auto struct buf text = BUF_INIT;
        struct device_share share;
        device_capacity_share(capacity->spec, mp_get_str(c->option->capacity, capacity->name),
                              &share);
        quantity_format_like(share.amount, share.like, &text);
        mp_put_str(out, capacity->name);
        mp_put_str(out, buf_str(&text));
    }
}

static void result_put_device(const struct claim_result *r, uint32_t index, struct buf *out)
{
    const struct device_candidate *c = r->picks[index];
    const struct device_option *o = c->option;
    const struct device *d = c->device;
    static const char *const conditions[] = {"bindingConditions", "bindingFailureConditions"};
    uint32_t pairs = 4u + o->is_admin + d->is_shared + (c->share_count > 0);
    size_t mark = mp_begin(out);
    result_put_text(out, "request", o->name);
    result_put_text(out, "driver", d->slice->driver);
    result_put_text(out, "pool", d->slice->pool_name);
    result_put_text(out, "device", d->name);
    if (o->is_admin) {
        mp_put_z(out, "adminAccess");
        mp_put_bool(out, true);
    }
    pairs += result_put_filled(out, "tolerations", o->tolerations);
    for (size_t i = 0; d->slice->has_binding_conditions && i < COUNT_OF(conditions); i++)
        pairs += result_put_filled(out, conditions[i], mp_get(d->spec, conditions[i]));
    if (d->is_shared) result_put_share_id(r, index, out);
    if (c->share_count) result_put_consumed(c, out);
    mp_end_map(out, mark, pairs);
}

static void config_put(struct buf *out, const char *source, struct mp requests, struct mp config)
{
    size_t mark = mp_begin(out);
    result_put_text(out, "source", str_of(source));
    uint32_t pairs = 1 + result_put_filled(out, "requests", requests);
    pairs += result_put_filled(out, "opaque", mp_get(config, "opaque"));
    mp_end_map(out, mark, pairs);
}

/* Appends the configuration of a request's class for all requests with that class, unless an earlier one has done so. */
static uint32_t config_put_class(const struct claim_result *r, const struct device_request *request,
                                 struct buf *out)
{
    const struct device_class *class = request->chosen->found.class;
    struct mp_iter it = mp_items(class->config);
    buf_auto struct buf names = BUF_INIT;
    uint32_t users = 0, count = it.left;
    if (!count) return 0;
    size_t mark = mp_begin(&names);
    for (const struct device_request *other = r->requests; other < r->requests_end; other++) {
        if (other->chosen->found.class != class) continue;
        if (other < request) return 0;
        mp_put_str(&names, other->chosen->name);
        users++;
    }
    mp_end_array(&names, mark, users);
    while (mp_iter_next(&it)) config_put(out, "FromClass", mp_read_buf(&names), it.value);
    return count;
}

static uint32_t result_put_config(const struct claim_result *r, struct buf *out)
{
    buf_auto struct buf items = BUF_INIT;
    uint32_t count = 0;
    for (const struct device_request *q = r->requests; q < r->requests_end; q++)
        count += config_put_class(r, q, &items);
    for (struct mp_iter it = mp_items(r->config); mp_iter_next(&it);) {
        struct mp names = mp_get(it.value, "requests");
        bool applies = !mp_items(names).left;
        for (const struct device_request *q = r->requests; q < r->requests_end && !applies; q++)
            applies = device_option_is_listed(q, q->chosen, names);
        if (applies) config_put(&items, "FromClaim", names, it.value);
        count += applies;
    }
    return result_put_list(out, "config", &items, count);
}

static struct mp selector_terms(const struct device *d)
{
    return mp_get(device_node_selector(d), "nodeSelectorTerms");
}

/* Selectors with several terms cannot be merged into one term, so they also tie the claim to the node. */
static bool result_is_local(const struct claim_result *r)
{
    for (uint32_t i = 0; i < r->pick_count; i++) {
        const struct device *d = r->picks[i]->device;
        if (d->node || mp_bool(mp_get(d->spec, "bindsToNode"), false)) return true;
        if (mp_items(selector_terms(d)).left > 1) return true;
    }
    return false;
}

static uint32_t term_put_node(struct str node, struct buf *out)
{
    mp_put_z(out, "matchFields");
    mp_put_array(out, 1);
    mp_put_map(out, 3);
    result_put_text(out, "key", STR("metadata.name"));
    result_put_text(out, "operator", STR("In"));
    mp_put_z(out, "values");
    mp_put_array(out, 1);
    mp_put_str(out, node);
    return 1;
}

/* Appends the different requirements that the devices' node selectors have in this field. */
static uint32_t term_put_merged(const struct claim_result *r, const char *field, struct buf *out)
{
    buf_auto struct buf items = BUF_INIT;
    struct map seen = {0};
    for (uint32_t i = 0; i < r->pick_count; i++) {
        struct mp term = mp_at(selector_terms(r->picks[i]->device), 0);
        for (struct mp_iter it = mp_items(mp_get(term, field)); mp_iter_next(&it);)
            if (!map_put(&seen, it.value.raw.p, it.value.raw.n, &seen)) mp_put(&items, it.value);
    }
    uint32_t count = (uint32_t)seen.count;
    map_free(&seen);
    return result_put_list(out, field, &items, count);
}

static uint32_t result_put_node_selector(const struct claim_result *r, struct buf *out)
{
    buf_auto struct buf term = BUF_INIT;
    size_t mark = mp_begin(&term);
    uint32_t pairs;
    if (result_is_local(r)) {
        pairs = term_put_node(r->node, &term);
    } else {
        pairs = term_put_merged(r, "matchExpressions", &term);
        pairs += term_put_merged(r, "matchFields", &term);
    }
    if (!pairs) return 0;
    mp_end_map(&term, mark, pairs);
    mp_put_z(out, "nodeSelector");
    mp_put_map(out, 1);
    return result_put_list(out, "nodeSelectorTerms", &term, 1);
}

static void result_put_devices(const struct claim_result *r, struct buf *out)
{
    mp_put_z(out, "devices");
    size_t mark = mp_begin(out);
    if (r->pick_count) {
        mp_put_z(out, "results");
        mp_put_array(out, r->pick_count);
    }
    for (uint32_t i = 0; i < r->pick_count; i++) result_put_device(r, i, out);
    mp_end_map(out, mark, (r->pick_count > 0) + result_put_config(r, out));
}

void device_allocation_write(const struct device_inventory *inv, uint32_t claim,
                             const struct uid *uid, int64_t now_s, struct buf *out)
{
    const struct device_attempt *a = &inv->attempt;
    assert(a->outcome.verdict == DEVICES_FIT);
    const struct device_claim *c = &a->demand->claims[claim];
    struct claim_result r = {.requests = a->demand->requests + c->first_request,
                             .requests_end = a->demand->requests + c->end_request,
                             .config = c->config,
                             .node = object_name(a->node),
                             .uid = uid,
                             .now_s = now_s};
    char now[TIME_TEXT];
    for (uint32_t i = 0; i < a->pick_count; i++)
        if (a->picks[i]->option->claim == claim) r.picks[r.pick_count++] = a->picks[i];
    size_t mark = mp_begin(out);
    result_put_devices(&r, out);
    uint32_t pairs = 2 + result_put_node_selector(&r, out);
    time_format_s(now_s, now);
    result_put_text(out, "allocationTimestamp", str_of(now));
    mp_end_map(out, mark, pairs);
}
