#include "node/pod/pod_totals.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/pod_resources.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

struct totals {
    struct mp spec;
    const char *side; /* This is "requests" or "limits". */
    bool only_pod_level;
    struct map seen;
    struct record_list *out;
};

static bool totals_want(const struct totals *t, struct str resource)
{
    return !t->only_pod_level || resource_is_pod_level(resource);
}

/* An unlimited resource stays unlimited, whatever its overhead is. */
static void totals_add(struct totals *t, struct str resource)
{
    struct amount sum = amount_of_pod(t->spec, t->side, resource);
    struct str overhead = mp_str(mp_get_str(mp_get(t->spec, "overhead"), resource));
    int64_t more = 0;
    if ((sum.milli || !strcmp(t->side, "requests")) && quantity_milli(overhead, &more)) {
        if (!sum.milli) sum.like = overhead;
        sum.milli = amount_sum(sum.milli, more);
        sum.given = true;
    }
    if (!sum.given) return;
    buf_auto struct buf text = BUF_INIT;
    quantity_format_like(sum.milli, sum.like, &text);
    record_list_add_pair(t->out, resource, FIELD_TEXT(NULL, &text));
}

static void totals_add_named_in(struct totals *t, struct mp amounts)
{
    mp_each(it, amounts) {
        if (!totals_want(t, it.key) || map_get(&t->seen, it.key.p, it.key.n)) continue;
        map_put(&t->seen, it.key.p, it.key.n, t);
        totals_add(t, it.key);
    }
}

static struct mp amounts_of(struct mp owner, const char *side)
{
    return mp_get(mp_get(owner, "resources"), side);
}

/* Returns the container whose amounts are also the totals, or MP_END. Most pods have one, and need no arithmetic. */
static struct mp sole_contributor(struct mp spec)
{
    struct mp containers = mp_get(spec, "containers");
    bool is_alone = containers.count == 1 && !mp_get(spec, "initContainers").count &&
                    !mp_get(spec, "resources").count && !mp_get(spec, "overhead").count;
    return is_alone ? mp_at(containers, 0) : (struct mp){0};
}

static void totals_list(struct totals t, struct mp sole)
{
    static const char *const lists[] = {"containers", "initContainers"};
    if (sole.type == MP_MAP) {
        mp_each(it, amounts_of(sole, t.side))
            if (totals_want(&t, it.key))
                record_list_add_pair(t.out, it.key, FIELD_VALUE(NULL, it.value));
        return;
    }
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        mp_each(it, mp_get(t.spec, lists[i])) totals_add_named_in(&t, amounts_of(it.value, t.side));
    totals_add_named_in(&t, amounts_of(t.spec, t.side));
    totals_add_named_in(&t, mp_get(t.spec, "overhead"));
    map_free(&t.seen);
}

void pod_totals_put_allocated(struct mp spec, struct buf *out)
{
    record_list_auto struct record_list requests = {0};
    totals_list((struct totals){spec, "requests", .out = &requests}, sole_contributor(spec));
    if (requests.count) record_write(out, RECORD(FIELD_PAIRS(&requests)));
}

void pod_totals_put_resources(struct mp spec, struct buf *out)
{
    record_list_auto struct record_list requests = {0}, limits = {0};
    struct mp sole = sole_contributor(spec);
    totals_list((struct totals){spec, "requests", .only_pod_level = true, .out = &requests}, sole);
    totals_list((struct totals){spec, "limits", .only_pod_level = true, .out = &limits}, sole);
    record_write(out, RECORD(OMIT_EMPTY(FIELD_MAP("limits", FIELD_PAIRS(&limits))),
                             OMIT_EMPTY(FIELD_MAP("requests", FIELD_PAIRS(&requests)))));
}
