#include "kube/devices/capacity.h"

#include "proto/scalar/quantity.h"

#include <stdckdint.h>

int64_t device_amount(struct mp quantity)
{
    int64_t milli;
    return quantity.type == MP_STR && quantity_milli(quantity.s, &milli) ? milli : 0;
}

/* A negative share would create capacity, so it counts as zero. */
static struct device_share share_of(struct mp quantity)
{
    int64_t amount = device_amount(quantity);
    return (struct device_share){amount < 0 ? 0 : amount, mp_str(quantity)};
}

static bool share_round_to_range(struct mp range, struct device_share *share)
{
    struct device_share min = share_of(mp_get(range, "min"));
    struct mp max = mp_get(range, "max"), given = mp_get(range, "step");
    struct device_share step = {device_amount(given), mp_str(given)};
    /* A negative step allows the same amounts as a positive one. */
    if (step.amount < 0) step.amount = step.amount == INT64_MIN ? INT64_MAX : -step.amount;
    if (share->amount < min.amount) {
        *share = min;
    } else if (step.amount) {
        int64_t over = (share->amount - min.amount) % step.amount;
        if (over && ckd_add(&share->amount, share->amount, step.amount - over)) return false;
        share->like = step.like;
    }
    return max.type != MP_STR || share->amount <= device_amount(max);
}

static bool share_round_to_values(struct mp values, struct device_share *share)
{
    mp_each(it, values) {
        if (device_amount(it.value) < share->amount) continue;
        *share = share_of(it.value);
        return true;
    }
    return !mp_items(values).left;
}

bool device_capacity_share(struct mp capacity, struct mp requested, struct device_share *out)
{
    struct mp policy = mp_get(capacity, "requestPolicy");
    if (requested.type != MP_STR) {
        struct mp usual = mp_get(policy, "default");
        *out = share_of(usual.type == MP_STR ? usual : mp_get(capacity, "value"));
        return true;
    }
    struct mp range = mp_get(policy, "validRange");
    *out = share_of(requested);
    if (range.type == MP_MAP) return share_round_to_range(range, out);
    return share_round_to_values(mp_get(policy, "validValues"), out);
}
