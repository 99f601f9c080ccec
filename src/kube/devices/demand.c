#include "kube/devices/attempt.h"
#include "kube/devices/capacity.h"

static void demand_reject(struct device_demand *d, uint32_t claim, const char *problem)
{
    if (d->problem) return;
    d->problem = problem;
    d->invalid_claim = claim;
}

bool device_option_is_listed(const struct device_request *r, const struct device_option *o,
                             struct mp names)
{
    return !mp_items(names).left || mp_list_has(names, r->name) || mp_list_has(names, o->name);
}

/* Links the option to those constraints of its claim that apply to it. They are the last ones that were compiled. */
static void option_link_constraints(struct device_demand *d, const struct device_request *r,
                                    struct device_option *o)
{
    uint32_t first = d->constraint_count;
    while (first && d->constraints[first - 1].claim == r->claim) first--;
    o->constraints =
        arena_array(d->memory, struct device_constraint *, d->constraint_count - first);
    for (uint32_t i = first; i < d->constraint_count; i++) {
        struct device_constraint *c = &d->constraints[i];
        if (!device_option_is_listed(r, o, c->requests)) continue;
        o->constraints[o->constraint_count++] = c;
        c->last_request = (uint32_t)(r - d->requests);
    }
}

static void request_add_option(struct device_demand *d, struct device_request *r, struct str name,
                               struct mp spec)
{
    struct device_option *o = &r->options[r->option_count++];
    int64_t count = mp_i64(mp_get(spec, "count"), 1);
    o->name = name;
    o->claim = r->claim;
    o->number = d->option_count++;
    o->class_name = mp_str(mp_get(spec, "deviceClassName"));
    o->selectors = mp_get(spec, "selectors");
    o->selectors_key = device_cache_key("request", o->selectors.raw);
    o->tolerations = mp_get(spec, "tolerations");
    o->capacity = mp_path(spec, "capacity.requests");
    o->is_admin = mp_bool(mp_get(spec, "adminAccess"), false);
    d->has_admin |= o->is_admin;
    if (!mp_is(mp_get(spec, "allocationMode"), "All"))
        o->count = count < 1 ? 1 : count > UINT16_MAX ? UINT16_MAX : (uint32_t)count;
    if (!o->class_name.n) demand_reject(d, r->claim, "a request names no DeviceClass");
    mp_each(it, o->capacity)
        if (device_amount(it.value) < 0)
            demand_reject(d, r->claim, "a request asks for a negative capacity");
    option_link_constraints(d, r, o);
}

static void demand_add_request(struct device_demand *d, uint32_t claim, struct mp spec)
{
    struct device_request *r = &d->requests[d->request_count++];
    struct mp_iter it = mp_items(mp_get(spec, "firstAvailable"));
    r->name = mp_str(mp_get(spec, "name"));
    r->claim = claim;
    r->options = arena_array(d->memory, struct device_option, it.left ? it.left : 1);
    if (!it.left) request_add_option(d, r, r->name, mp_get(spec, "exactly"));
    while (mp_iter_next(&it)) {
        struct str own = mp_str(mp_get(it.value, "name"));
        mem_auto char *name = mem_printf("%.*s/%.*s", STR_ARGS(r->name), STR_ARGS(own));
        request_add_option(d, r, str_of(arena_text(d->memory, str_of(name))), it.value);
    }
}

static void demand_add_constraint(struct device_demand *d, uint32_t claim, struct mp spec)
{
    struct device_constraint *c = &d->constraints[d->constraint_count++];
    c->claim = claim;
    c->requests = mp_get(spec, "requests");
    c->is_distinct = mp_get(spec, "matchAttribute").type != MP_STR;
    c->attribute = mp_str(mp_get(spec, c->is_distinct ? "distinctAttribute" : "matchAttribute"));
}

/* Adds the fewest and the most devices that a claim can get to the demand's totals. */
static void demand_measure_claim(struct device_demand *d, uint32_t claim)
{
    uint32_t total = 0;
    for (uint32_t i = d->claims[claim].first_request; i < d->request_count; i++) {
        const struct device_request *r = &d->requests[i];
        uint32_t fewest = UINT32_MAX, most = 0;
        for (const struct device_option *o = r->options; o < r->options + r->option_count; o++) {
            uint32_t low = o->count ? o->count : 1, high = o->count ? o->count : CLAIM_DEVICES_MAX;
            if (low < fewest) fewest = low;
            if (high > most) most = high;
        }
        total += fewest;
        d->minimum += r->options[0].is_admin ? 0 : fewest;
        d->maximum += most;
    }
    if (total > CLAIM_DEVICES_MAX)
        demand_reject(d, claim,
                      "a claim can hold at most 32 devices; split it into several claims");
}

static void demand_add_claim(struct device_demand *d, uint32_t claim, struct mp spec)
{
    struct str bytes = mp_get(spec, "devices").raw;
    struct mp devices = mp_whole(arena_text(d->memory, bytes), bytes.n);
    d->claims[claim].config = mp_get(devices, "config");
    d->claims[claim].first_request = d->request_count;
    mp_each(it, mp_get(devices, "constraints")) demand_add_constraint(d, claim, it.value);
    mp_each(it, mp_get(devices, "requests")) demand_add_request(d, claim, it.value);
    d->claims[claim].end_request = d->request_count;
    demand_measure_claim(d, claim);
}

struct device_demand *device_demand_new(const struct mp *specs, uint32_t count)
{
    struct arena *memory = arena_new();
    struct device_demand *d = arena_new_of(memory, struct device_demand);
    size_t requests = 0, constraints = 0;
    d->memory = memory;
    for (uint32_t i = 0; i < count; i++) {
        requests += mp_items(mp_path(specs[i], "devices.requests")).left;
        constraints += mp_items(mp_path(specs[i], "devices.constraints")).left;
        if (requests <= DEMAND_DEVICES_MAX) continue;
        demand_reject(d, i, "the claims of a pod can get at most 1024 devices at once");
        return d;
    }
    d->claims = arena_array(memory, struct device_claim, count);
    d->requests = arena_array(memory, struct device_request, requests);
    d->constraints = arena_array(memory, struct device_constraint, constraints);
    for (uint32_t i = 0; i < count; i++) demand_add_claim(d, i, specs[i]);
    return d;
}

void device_demand_free(struct device_demand *demand)
{
    if (demand) arena_free(demand->memory);
}

uint32_t device_demand_minimum(const struct device_demand *demand)
{
    return demand->minimum;
}
