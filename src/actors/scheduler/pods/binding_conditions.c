#include "actors/scheduler/pods/binding_conditions.h"

#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

static struct mp conditions_of_device(struct mp devices, struct mp result)
{
    static const char *const keys[] = {"driver", "pool", "device", "shareID"};
    mp_each(it, devices) {
        bool is_same = true;
        for (size_t i = 0; i < COUNT_OF(keys); i++)
            is_same &= str_eq(mp_str(mp_get(it.value, keys[i])), mp_str(mp_get(result, keys[i])));
        if (is_same) return mp_get(it.value, "conditions");
    }
    return (struct mp){0};
}

struct binding_progress binding_progress_of(struct mp allocation, struct mp devices, int64_t now_s)
{
    struct binding_progress progress = {.state = BINDING_READY};
    mp_each(r, mp_path(allocation, "devices.results")) {
        struct mp wanted = mp_get(r.value, "bindingConditions");
        if (!wanted.count) continue;
        struct mp conditions = conditions_of_device(devices, r.value),
                  failures = mp_get(r.value, "bindingFailureConditions");
        struct str device = mp_str(mp_get(r.value, "device"));
        mp_each(it, failures)
            if (condition_is_true(conditions, mp_str(it.value)))
                return (struct binding_progress){BINDING_FAILED, device, mp_str(it.value)};
        mp_each(it, wanted)
            if (!condition_is_true(conditions, mp_str(it.value)))
                progress = (struct binding_progress){BINDING_WAITS, device, mp_str(it.value)};
    }
    struct str since = mp_str(mp_get(allocation, "allocationTimestamp"));
    int64_t since_us;
    if (progress.state == BINDING_WAITS && since.n && time_parse(since, &since_us) &&
        now_s - since_us / 1000000 > BINDING_TIMEOUT_S)
        progress.state = BINDING_TIMED_OUT;
    return progress;
}
