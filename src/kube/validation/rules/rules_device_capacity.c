/* Validates the requestPolicy of a device's capacity, which says what amounts a claim may consume. */
#include "base/mem.h"
#include "kube/devices/capacity.h"
#include "kube/validation/rules/rules_internal.h"
#include "proto/scalar/quantity.h"

#include <stdckdint.h>

#define POLICY_VALUES "requestPolicy.validValues"
#define POLICY_RANGE  "requestPolicy.validRange"

static void report_amount(struct checker *c, const char *sub, struct mp value, const char *why,
                          struct mp bound)
{
    mem_auto char *text = mem_printf("%s: %.*s", why, STR_ARGS(mp_str(bound)));
    check_invalid(c, sub, value, text);
}

static void check_amount_at_most(struct checker *c, const char *sub, struct mp value,
                                 const char *why, struct mp bound)
{
    if (device_amount(value) > device_amount(bound)) report_amount(c, sub, value, why, bound);
}

static void check_policy_values(struct checker *c, struct mp values, struct mp usual,
                                struct mp whole)
{
    enum { POLICY_VALUES_MAX = 10 };
    bool has_default = false;
    int64_t previous = 0;
    unsigned i = 0;
    check_max_items(c, POLICY_VALUES, values, POLICY_VALUES_MAX);
    for (struct mp_iter it = mp_items(values); mp_iter_next(&it); i++) {
        mem_auto char *sub = mem_printf(POLICY_VALUES "[%u]", i);
        int64_t amount = device_amount(it.value);
        if (i && amount < previous)
            check_invalid(c, sub, it.value, "values must be sorted in ascending order");
        if (i && amount == previous) check_duplicate(c, sub, mp_str(it.value));
        check_amount_at_most(c, sub, it.value, "option is larger than capacity value", whole);
        has_default |= amount == device_amount(usual);
        previous = amount;
    }
    if (!has_default)
        check_invalid(c, POLICY_VALUES, usual,
                      "default value is not valid according to the requestPolicy");
}

static void check_policy_step(struct checker *c, struct mp range, struct mp usual, struct mp whole)
{
    const struct mp step = mp_get(range, "step"), min = mp_get(range, "min");
    const struct mp on_steps[] = {usual, mp_get(range, "max")};
    int64_t size = device_amount(step), second;
    if (!size) {
        check_invalid(c, POLICY_RANGE ".step", step, "must not be zero");
        return;
    }
    if (ckd_add(&second, device_amount(min), size)) second = INT64_MAX;
    if (second > device_amount(whole)) {
        buf_auto struct buf why = BUF_INIT;
        buf_puts(&why, "one step ");
        quantity_format_like(second, mp_str(min), &why);
        buf_puts(&why, " is larger than capacity value");
        report_amount(c, POLICY_RANGE ".step", step, why.data, whole);
    }
    for (size_t i = 0; i < COUNT_OF(on_steps); i++) {
        __int128 above = (__int128)device_amount(on_steps[i]) - device_amount(min);
        if (on_steps[i].type != MP_STR || above % size == 0) continue;
        mem_auto char *why =
            mem_printf("value is not a multiple of a given step (%.*s) from (%.*s)",
                       STR_ARGS(step.s), STR_ARGS(min.s));
        check_invalid(c, POLICY_RANGE ".step", on_steps[i], why);
    }
}

static void check_policy_range(struct checker *c, struct mp range, struct mp usual, struct mp whole)
{
    struct mp min = mp_get(range, "min"), max = mp_get(range, "max");
    if (min.type != MP_STR) {
        check_required(c, POLICY_RANGE ".min", "required when validRange is defined");
        return;
    }
    check_amount_at_most(c, POLICY_RANGE ".min", min, "min is larger than capacity value", whole);
    if (device_amount(usual) < device_amount(min))
        report_amount(c, POLICY_RANGE ".min", usual, "default is less than min", min);
    if (max.type == MP_STR) {
        check_amount_at_most(c, POLICY_RANGE ".max", min, "min is larger than max", max);
        check_amount_at_most(c, POLICY_RANGE ".max", max, "max is larger than capacity value",
                             whole);
        check_amount_at_most(c, POLICY_RANGE ".max", usual, "default is more than max", max);
    }
    if (mp_get(range, "step").type == MP_STR) check_policy_step(c, range, usual, whole);
}

check_fn check_request_policy;
void check_request_policy(struct checker *c, const struct check_scope *at)
{
    if (at->value.type != MP_MAP) return;
    struct mp values = mp_get(at->value, "validValues"), range = mp_get(at->value, "validRange");
    struct mp usual = mp_get(at->value, "default"), whole = check_get(at, "value");
    bool has_values = !check_empty(values), has_range = range.type == MP_MAP;
    if (!mp_bool(check_get(at->outer, "allowMultipleAllocations"), false))
        check_forbidden(c, "requestPolicy", "allowMultipleAllocations must be true");
    else if (has_values && has_range)
        check_forbidden(c, "requestPolicy",
                        "exactly one policy can be specified, cannot specify \"validValues\" and "
                        "\"validRange\" at the same time");
    else if ((has_values || has_range) && usual.type != MP_STR)
        check_required(c, "requestPolicy.default",
                       has_values ? "required when validValues is defined"
                                  : "required when validRange is defined");
    else if (has_values)
        check_policy_values(c, values, usual, whole);
    else if (has_range)
        check_policy_range(c, range, usual, whole);
}
