#include "actors/admission/quotas/quota_measure.h"

#include "actors/admission/issuers/account_tokens.h"
#include "base/mem.h"
#include "proto/object/pod_claims.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"
#include "proto/schema/kind_info.h"

enum { ONE = 1000 }; /* One unit, expressed in thousandths. */

#define OF_CLASS         ".storageclass.storage.k8s.io/"
#define DEVICES_OF_CLASS ".deviceclass.resource.k8s.io/devices"

static const struct {
    const char *name;
    enum measure_of of;
} known[] = {
    {.name = "pods", .of = MEASURE_PODS},
    {.name = "cpu", .of = MEASURE_REQUEST},
    {.name = "memory", .of = MEASURE_REQUEST},
    {.name = "ephemeral-storage", .of = MEASURE_REQUEST},
    {.name = "services.nodeports", .of = MEASURE_NODE_PORTS},
    {.name = "services.loadbalancers", .of = MEASURE_LOAD_BALANCERS},
};

static bool cut_prefix(struct str *name, const char *prefix)
{
    if (!str_starts(*name, prefix)) return false;
    size_t n = strlen(prefix);
    *name = (struct str){name->p + n, name->n - n};
    return true;
}

static struct measure measure_of_class(struct str name)
{
    static const char *const ends[] = {OF_CLASS "requests.storage",
                                       OF_CLASS "persistentvolumeclaims"};
    for (unsigned i = 0; i < 2; i++)
        if (str_ends(name, ends[i]))
            return (struct measure){.of = i ? MEASURE_CLAIMS : MEASURE_STORAGE,
                                    .what = {name.p, name.n - strlen(ends[i])}};
    if (str_ends(name, DEVICES_OF_CLASS))
        return (struct measure){.of = MEASURE_DEVICES,
                                .what = {name.p, name.n - strlen(DEVICES_OF_CLASS)}};
    return (struct measure){.of = MEASURE_NOTHING, .what = name};
}

struct measure measure_parse(struct str name)
{
    for (unsigned i = 0; i < COUNT_OF(known); i++)
        if (str_is(name, known[i].name)) return (struct measure){.of = known[i].of, .what = name};
    if (kind_info_by_key(name)->traits & KIND_COUNTED || cut_prefix(&name, "count/"))
        return (struct measure){.of = MEASURE_COUNT, .what = name};
    if (str_is(name, "requests.storage"))
        return (struct measure){.of = MEASURE_STORAGE, .what = STR("")};
    if (str_starts(name, "hugepages-") || cut_prefix(&name, "requests."))
        return (struct measure){.of = MEASURE_REQUEST, .what = name};
    if (cut_prefix(&name, "limits.")) return (struct measure){.of = MEASURE_LIMIT, .what = name};
    return measure_of_class(name);
}

bool measure_is_of_classes(const struct measure *m)
{
    return m->of == MEASURE_REQUEST &&
           (m->classes.count || str_starts(m->what, CLASS_RESOURCE_PREFIX));
}

bool measure_applies_to(const struct measure *m, const struct kind *kind)
{
    switch (m->of) {
    case MEASURE_NOTHING:
        return false;
    case MEASURE_COUNT:
        return str_is(m->what, kind->key);
    case MEASURE_NODE_PORTS:
    case MEASURE_LOAD_BALANCERS:
        return kind == kind_service;
    case MEASURE_CLAIMS:
    case MEASURE_STORAGE:
        return kind == kind_pvc;
    case MEASURE_DEVICES:
        return kind == kind_resourceclaim;
    default:
        return kind == kind_pod || (kind == kind_resourceclaim && measure_is_of_classes(m));
    }
}

static const char *side_of(const struct measure *m)
{
    return m->of == MEASURE_REQUEST ? "requests" : "limits";
}

static int64_t amount_of_live_pod(const struct measure *m, struct mp body)
{
    struct mp spec = mp_get(body, "spec");
    struct amount own = amount_of_pod(spec, side_of(m), m->what);
    int64_t overhead = 0;
    /* The pod overhead is added to a limit only if the pod has that limit. */
    if (own.given || m->of == MEASURE_REQUEST)
        quantity_milli(mp_str(mp_get_str(mp_get(spec, "overhead"), m->what)), &overhead);
    return amount_sum(own.milli, overhead);
}

static int64_t amount_of_service(const struct measure *m, struct mp body)
{
    struct mp spec = mp_get(body, "spec"), type = mp_get(spec, "type");
    bool balanced = mp_is(type, "LoadBalancer");
    if (m->of == MEASURE_LOAD_BALANCERS) return balanced ? ONE : 0;
    struct mp ports = mp_get(spec, "ports");
    bool ported = (balanced || mp_is(type, "NodePort")) && ports.type == MP_ARRAY;
    if (!ported) return 0;
    bool automatic = !balanced || mp_bool(mp_get(spec, "allocateLoadBalancerNodePorts"), true);
    int64_t count = 0;
    mp_each(it, ports) count += automatic || mp_i64(mp_get(it.value, "nodePort"), 0);
    return count * ONE;
}

static bool measure_has_class(const struct measure *m, struct str class)
{
    struct str own = m->what;
    if (m->of == MEASURE_DEVICES || cut_prefix(&own, CLASS_RESOURCE_PREFIX))
        return str_eq(own, class);
    return mp_list_has(m->classes, class);
}

/* A request with allocationMode All counts as the maximum number of devices that one claim can be allocated. */
static int64_t devices_requested(struct mp request, const struct measure *m)
{
    enum { DEVICES_PER_CLAIM_MAX = 32 };
    if (request.type != MP_MAP || !measure_has_class(m, mp_str(mp_get(request, "deviceClassName"))))
        return 0;
    if (mp_is(mp_get(request, "allocationMode"), "All")) return DEVICES_PER_CLAIM_MAX;
    int64_t count = mp_i64(mp_get(request, "count"), 1);
    return count < 0 ? 0 : count > INT32_MAX ? INT32_MAX : count;
}

/* If a request lists alternatives (firstAvailable), the largest one counts. */
int64_t measure_devices(const struct measure *m, struct mp claim)
{
    int64_t sum = 0;
    mp_each(it, mp_path(claim, "spec.devices.requests")) {
        int64_t most = devices_requested(mp_get(it.value, "exactly"), m);
        mp_each(one, mp_get(it.value, "firstAvailable")) {
            int64_t count = devices_requested(one.value, m);
            if (count > most) most = count;
        }
        sum = amount_sum(sum, most * ONE);
    }
    return sum;
}

static bool is_of_class(struct mp claim, struct str class)
{
    struct str old = mp_str(
        mp_get(mp_path(claim, "metadata.annotations"), "volume.beta.kubernetes.io/storage-class"));
    struct str own = old.n ? old : mp_str(mp_path(claim, "spec.storageClassName"));
    return !class.n || str_eq(own, class);
}

static int64_t amount_of_claim(const struct measure *m, struct mp body)
{
    int64_t requested = 0, allocated = 0;
    if (!is_of_class(body, m->what)) return 0;
    if (m->of == MEASURE_CLAIMS) return ONE;
    quantity_milli(mp_str(mp_path(body, "spec.resources.requests.storage")), &requested);
    /* A request can be lowered while the volume is already growing to the earlier size. */
    quantity_milli(mp_str(mp_path(body, "status.allocatedResources.storage")), &allocated);
    return allocated > requested ? allocated : requested;
}

int64_t measure_exempt(const struct measure *m, struct mp body)
{
    bool counts_secrets = m->of == MEASURE_COUNT && str_is(m->what, kind_secret->key);
    return counts_secrets && token_is_generated(body) ? ONE : 0;
}

int64_t measure_amount(const struct measure *m, struct mp body)
{
    switch (m->of) {
    case MEASURE_REQUEST:
    case MEASURE_LIMIT:
        return amount_of_live_pod(m, body);
    case MEASURE_NODE_PORTS:
    case MEASURE_LOAD_BALANCERS:
        return amount_of_service(m, body);
    case MEASURE_CLAIMS:
    case MEASURE_STORAGE:
        return amount_of_claim(m, body);
    case MEASURE_COUNT:
        return ONE - measure_exempt(m, body);
    case MEASURE_DEVICES:
        return measure_devices(m, body);
    default:
        return ONE;
    }
}

struct str measure_like(const struct measure *m, struct mp body)
{
    struct str text = {0};
    if (m->of == MEASURE_REQUEST || m->of == MEASURE_LIMIT)
        text = amount_of_pod(mp_get(body, "spec"), side_of(m), m->what).like;
    else if (m->of == MEASURE_STORAGE)
        text = mp_str(mp_path(body, "spec.resources.requests.storage"));
    return str_ends(text, "i") ? STR("1Ki") : STR("1");
}

bool measure_is_known(const struct measure *m)
{
    return m->of != MEASURE_NOTHING &&
           (m->of != MEASURE_COUNT || (!str_is(m->what, kind_event->key) && kind_known(m->what)));
}
