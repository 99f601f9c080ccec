/* Writes the status.allocation of a claim. */
#include "kube/devices/attempt.h"
#include "kube/devices/capacity.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

#include <assert.h>

/* The part of a solution that belongs to one claim. */
struct claim_result {
    const struct device_request *requests, *requests_end;
    const struct device_candidate *picks[CLAIM_DEVICES_MAX];
    uint32_t pick_count;
    struct mp config;
    const struct uid *uid;
    int64_t now_s;
};

static void result_share_id(const struct claim_result *r, uint32_t index, char text[UID_TEXT])
{
    const struct digest_part parts[] = {
        {r->uid, sizeof *r->uid}, {&r->now_s, sizeof r->now_s}, {&index, sizeof index}};
    struct digest digest = digest_of_parts(parts, COUNT_OF(parts));
    struct uid id;
    memcpy(id.bytes, &digest, sizeof id.bytes);
    /* These bits mark a random UUID. */
    id.bytes[6] = (id.bytes[6] & 0x0f) | 0x40;
    id.bytes[8] = (id.bytes[8] & 0x3f) | 0x80;
    uid_text(&id, text);
}

static void result_add_consumed(const struct device_candidate *c, struct record_list *out)
{
    for (uint32_t i = 0; i < c->share_count; i++) {
        const struct device_counter *capacity = c->shares[i].counter;
        struct mp requested = mp_get_str(c->option->capacity, capacity->name);
        buf_auto struct buf text = BUF_INIT;
        struct device_share share;
        device_capacity_share(capacity->spec, requested, &share);
        quantity_format_like(share.amount, share.like, &text);
        record_list_add_pair(out, capacity->name, FIELD_TEXT(NULL, &text));
    }
}

static void result_add_device(const struct claim_result *r, uint32_t index, struct record_list *out)
{
    const struct device_option *o = r->picks[index]->option;
    const struct device *d = r->picks[index]->device;
    record_list_auto struct record_list consumed = {0};
    char share_id[UID_TEXT] = "";
    if (d->is_shared) result_share_id(r, index, share_id);
    result_add_consumed(r->picks[index], &consumed);
    record_list_add(out,
                    RECORD(FIELD_TEXT("request", o->name), FIELD_TEXT("driver", d->slice->driver),
                           FIELD_TEXT("pool", d->slice->pool_name), FIELD_TEXT("device", d->name),
                           OMIT_EMPTY(FIELD_BOOL("adminAccess", o->is_admin)),
                           OMIT_EMPTY(FIELD_VALUE("tolerations", o->tolerations)),
                           FIELD_COPY("bindingConditions", d->spec),
                           FIELD_COPY("bindingFailureConditions", d->spec),
                           OMIT_EMPTY(FIELD_TEXT("shareID", share_id)),
                           OMIT_EMPTY(FIELD_MAP("consumedCapacity", FIELD_PAIRS(&consumed)))));
}

/* Adds the configuration of a request's class for all requests with that class, unless an earlier one did. */
static void config_add_class(const struct claim_result *r, const struct device_request *request,
                             struct record_list *out)
{
    const struct device_class *class = request->chosen->found.class;
    struct mp_iter it = mp_items(class->config);
    record_list_auto struct record_list names = {0};
    if (!it.left) return;
    for (const struct device_request *other = r->requests; other < r->requests_end; other++) {
        if (other->chosen->found.class != class) continue;
        if (other < request) return;
        record_list_add(&names, FIELD_TEXT(NULL, other->chosen->name));
    }
    while (mp_iter_next(&it))
        record_list_add(out,
                        RECORD(FIELD_TEXT("source", "FromClass"), FIELD_LIST("requests", &names),
                               FIELD_COPY("opaque", it.value)));
}

static void result_add_config(const struct claim_result *r, struct record_list *out)
{
    for (const struct device_request *q = r->requests; q < r->requests_end; q++)
        config_add_class(r, q, out);
    mp_each(it, r->config) {
        struct mp names = mp_get(it.value, "requests");
        bool applies = !mp_items(names).left;
        for (const struct device_request *q = r->requests; q < r->requests_end && !applies; q++)
            applies = device_option_is_listed(q, q->chosen, names);
        if (!applies) continue;
        record_list_add(out,
                        RECORD(FIELD_TEXT("source", "FromClaim"), FIELD_COPY("requests", it.value),
                               FIELD_COPY("opaque", it.value)));
    }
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

/* Adds the different requirements that the devices' node selectors have in this field. */
static void term_add_merged(const struct claim_result *r, const char *field,
                            struct record_list *out)
{
    struct map seen = {0};
    for (uint32_t i = 0; i < r->pick_count; i++) {
        struct mp term = mp_at(selector_terms(r->picks[i]->device), 0);
        mp_each(it, mp_get(term, field))
            if (!map_put(&seen, it.value.raw.p, it.value.raw.n, &seen))
                record_list_add(out, FIELD_VALUE(NULL, it.value));
    }
    map_free(&seen);
}

/* Adds the one term of the node selector, unless the devices are on all nodes. */
static void result_add_term(const struct claim_result *r, struct str node, struct record_list *out)
{
    record_list_auto struct record_list labels = {0}, fields = {0};
    if (result_is_local(r)) {
        record_list_add(&fields,
                        RECORD(FIELD_TEXT("key", "metadata.name"), FIELD_TEXT("operator", "In"),
                               FIELD_ARRAY("values", FIELD_TEXT(NULL, node))));
    } else {
        term_add_merged(r, "matchExpressions", &labels);
        term_add_merged(r, "matchFields", &fields);
    }
    if (!labels.count && !fields.count) return;
    record_list_add(out, RECORD(OMIT_EMPTY(FIELD_LIST("matchExpressions", &labels)),
                                OMIT_EMPTY(FIELD_LIST("matchFields", &fields))));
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
                             .uid = uid,
                             .now_s = now_s};
    record_list_auto struct record_list results = {0}, config = {0}, terms = {0};
    for (uint32_t i = 0; i < a->pick_count; i++)
        if (a->picks[i]->option->claim == claim) r.picks[r.pick_count++] = a->picks[i];
    for (uint32_t i = 0; i < r.pick_count; i++) result_add_device(&r, i, &results);
    result_add_config(&r, &config);
    result_add_term(&r, object_name(a->node), &terms);
    record_write(
        out, RECORD(FIELD_MAP("devices", OMIT_EMPTY(FIELD_LIST("results", &results)),
                              OMIT_EMPTY(FIELD_LIST("config", &config))),
                    FIELD_IF(terms.count,
                             FIELD_MAP("nodeSelector", FIELD_LIST("nodeSelectorTerms", &terms))),
                    FIELD_TIME("allocationTimestamp", now_s)));
}
