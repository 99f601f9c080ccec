#include "kube/devices/status.h"

#include "kube/devices/attempt.h"

int device_status_find(struct mp allocation, struct mp status)
{
    static const char *const keys[] = {"device", "driver", "pool", "shareID"};
    struct mp_iter it = mp_items(mp_path(allocation, "devices.results"));
    for (int i = 0; i < CLAIM_DEVICES_MAX && mp_iter_next(&it); i++) {
        bool same = true;
        for (size_t k = 0; same && k < COUNT_OF(keys); k++)
            same = str_eq(mp_str(mp_get(it.value, keys[k])), mp_str(mp_get(status, keys[k])));
        if (same) return i;
    }
    return -1;
}
