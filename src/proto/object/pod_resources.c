#include "proto/object/pod_resources.h"

#include "proto/object/pod.h"
#include "proto/scalar/quantity.h"

#include <stdckdint.h>

int64_t amount_sum(int64_t a, int64_t b)
{
    int64_t sum;
    if (ckd_add(&sum, a, b)) return a < 0 ? INT64_MIN : INT64_MAX;
    return sum;
}

struct amount amount_of_container(struct mp container, const char *which, struct str resource)
{
    struct mp v = mp_get_str(mp_get(mp_get(container, "resources"), which), resource);
    struct amount out = {.like = mp_str(v)};
    out.given = v.type == MP_STR && quantity_milli(out.like, &out.milli);
    return out;
}

static struct amount amount_in_sum(struct mp container, const char *which, struct str resource)
{
    struct amount one = amount_of_container(container, which, resource);
    return one.given ? one : amount_of_container(container, "limits", resource);
}

static void amount_add(struct amount *sum, const struct amount *one)
{
    if (!one->given) return;
    if (!sum->milli) sum->like = one->like;
    sum->given = sum->summed = true;
    sum->milli = amount_sum(sum->milli, one->milli);
}

struct amount amount_of_containers(struct mp spec, const char *which, struct str resource)
{
    struct amount total = {0}, sidecars = {0}, most = {0};
    mp_each(it, mp_get(spec, "containers")) {
        struct amount one = amount_in_sum(it.value, which, resource);
        amount_add(&total, &one);
    }
    mp_each(it, mp_get(spec, "initContainers")) {
        struct amount one = amount_in_sum(it.value, which, resource);
        if (container_is_sidecar(it.value)) {
            amount_add(&total, &one);
            amount_add(&sidecars, &one);
            one = sidecars;
        } else {
            amount_add(&one, &sidecars);
        }
        if (one.given && (!most.given || one.milli > most.milli)) most = one;
    }
    return most.given && (!total.given || most.milli > total.milli) ? most : total;
}

struct amount amount_of_pod(struct mp spec, const char *which, struct str resource)
{
    struct amount whole = amount_of_container(spec, which, resource);
    return whole.given && resource_is_pod_level(resource)
               ? whole
               : amount_of_containers(spec, which, resource);
}

bool resource_is_pod_level(struct str resource)
{
    return str_is(resource, "cpu") || str_is(resource, "memory") ||
           str_starts(resource, "hugepages-");
}

bool pod_has_resources(struct mp spec)
{
    static const char *const parts[] = {"requests", "limits"};
    struct mp resources = mp_get(spec, "resources");
    for (unsigned i = 0; i < 2; i++)
        mp_each(it, mp_get(resources, parts[i]))
            if (resource_is_pod_level(it.key)) return true;
    return false;
}
