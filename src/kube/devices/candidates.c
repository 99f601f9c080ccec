/* Finds the devices that an option could take if it were alone, and counts why the others are unavailable. */
#include "kube/devices/attempt.h"
#include "kube/devices/capacity.h"
#include "kube/selector/taints.h"

/* Reading a slice's results costs enough that an attempt ends before it has pushed its own out of the cache. */
enum { SLICE_STEPS = 2 * ATTEMPT_STEPS_MAX / SELECTED_SLICES_MAX, FIELD_STEPS = 20 };
enum { SPARE_CANDIDATES = 32 };

struct device_selectors device_option_selectors(const struct device_option *o)
{
    struct device_selectors s = {o->found.class->selectors, o->selectors, o->selectors_key};
    digest_add(&s.key, &o->found.class->selectors_key);
    return s;
}

static bool draws_fit(struct device_attempt *a, const struct device_draw *draws, uint32_t count)
{
    a->steps += count / 4;
    for (uint32_t i = 0; i < count; i++)
        if (draws[i].amount > draws[i].counter->left) return false;
    return true;
}

/* A shared device draws on its counters once, however many shares it has. */
static bool counters_allow(struct device_attempt *a, const struct device *d)
{
    return !d->draw_count || d->consumers || device_is_allocated(d) ||
           draws_fit(a, d->draws, d->draw_count);
}

bool device_candidate_is_possible(struct device_attempt *a, const struct device_candidate *c)
{
    const struct device_option *o = c->option;
    const struct device *d = c->device;
    a->steps += 1 + o->constraint_count / 4;
    /* Administrative access may take a device from another claim, but not from its own. */
    if (d->picks && !d->is_shared && (!o->is_admin || d->claim == o->claim)) return false;
    for (uint32_t i = 0; i < o->constraint_count && o->constraints[i] < a->constraints_end; i++) {
        const struct device_constraint *k = o->constraints[i];
        if (k->is_distinct ? c->values[i]->picks > 0 : k->picks && k->common != c->values[i])
            return false;
    }
    if (o->is_admin) return true;
    return (a->ignores_counters || counters_allow(a, d)) &&
           (a->ignores_shares || draws_fit(a, c->shares, c->share_count));
}

/* Computes the candidate's shares. Returns false if the device could not provide the capacity even if it were free. */
static bool candidate_measure(struct device_attempt *a, struct device_candidate *c)
{
    const struct device *d = c->device;
    mp_each(it, c->option->capacity) {
        struct mp own = mp_get_str(mp_get(d->spec, "capacity"), it.key);
        a->steps += FIELD_STEPS;
        if (own.type != MP_MAP || device_amount(it.value) > device_amount(mp_get(own, "value")))
            return false;
    }
    if (!d->capacities.count) return true;
    c->shares = arena_array(a->memory, struct device_draw, d->capacities.count);
    while (c->share_count < d->capacities.count) {
        struct device_counter *capacity = &d->capacities.items[c->share_count];
        struct mp requested = mp_get_str(c->option->capacity, capacity->name);
        struct device_share share;
        a->steps += FIELD_STEPS;
        if (!device_capacity_share(capacity->spec, requested, &share)) return false;
        if (share.amount > capacity->value) return false;
        c->shares[c->share_count++] = (struct device_draw){capacity, share.amount};
    }
    return true;
}

/* Returns the device's value for a constraint, or NULL if it lacks the attribute. Equal values share an address. */
static struct attribute_value *constraint_value(struct device_attempt *a,
                                                struct device_constraint *k, const struct device *d)
{
    struct mp attributes = mp_get(d->spec, "attributes"),
              own = mp_get_str(attributes, k->attribute);
    struct str id = k->attribute, domain;
    a->steps += FIELD_STEPS;
    if (own.type != MP_MAP && str_split(&id, '/', &domain) && str_eq(domain, d->slice->driver))
        own = mp_get_str(attributes, id);
    if (own.type != MP_MAP) return NULL;
    struct attribute_value *v = map_get(&k->by_bytes, own.raw.p, own.raw.n);
    if (v) return v;
    v = arena_new_of(a->memory, struct attribute_value);
    v->number = (uint32_t)k->by_bytes.count;
    v->next = k->values;
    k->values = v;
    map_put(&k->by_bytes, own.raw.p, own.raw.n, v);
    return v;
}

/* Returns the first taint of the device or of its rules that the option does not tolerate, or MP_END. */
static struct mp repelling_taint(struct device_attempt *a, const struct device_option *o,
                                 const struct device *d)
{
    const struct device_id id = {{d->slice->driver, d->slice->pool_name, d->name}};
    uint64_t steps = FIELD_STEPS * (mp_items(o->tolerations).left + (uint64_t)1);
    struct mp taints = d->has_taints ? mp_get(d->spec, "taints") : (struct mp){0};
    a->steps += steps * mp_items(taints).left + (a->rules->by_name.count ? FIELD_STEPS : 0);
    if (device_attempt_is_spent(a)) return (struct mp){0};
    struct mp taint = taints_first_untolerated(taints, o->tolerations);
    for (const struct taint_rule *rule = NULL;
         taint.type == MP_END && !device_attempt_is_spent(a) &&
         (rule = taint_rules_next(a->rules, &id, rule));
         a->steps += steps)
        if (!taints_tolerated(o->tolerations, rule->taint)) taint = rule->taint;
    return taint;
}

/* Returns why a matching device is unavailable, or DEVICES_FIT once it has found the candidate's values. */
static enum device_verdict candidate_check(struct device_attempt *a, struct device_option *o,
                                           struct device_candidate *c)
{
    const struct device *d = c->device;
    if (!o->is_admin && (d->slice->blocked & device_set_of(d->index))) return DEVICES_IN_USE;
    if (!o->is_admin && !draws_fit(a, c->shares, c->share_count)) return DEVICES_NO_CAPACITY;
    if (d->has_taints || a->rules->by_name.count) {
        struct mp taint = repelling_taint(a, o, d);
        if (o->found.taint.type == MP_END) o->found.taint = taint;
        if (taint.type != MP_END || device_attempt_is_spent(a)) return DEVICES_TAINTED;
    }
    if (!o->is_admin && !counters_allow(a, d)) return DEVICES_NO_COUNTERS;
    if (!o->constraint_count) return DEVICES_FIT;
    c->values = arena_array(a->memory, struct attribute_value *, o->constraint_count);
    for (uint32_t i = 0; i < o->constraint_count; i++) {
        c->values[i] = constraint_value(a, o->constraints[i], d);
        if (c->values[i]) continue;
        o->found.unmet = o->constraints[i];
        return DEVICES_CONSTRAINT;
    }
    return DEVICES_FIT;
}

/* Adds a device that passes the selectors to the findings. Returns whether it is a candidate. */
static bool option_consider(struct device_attempt *a, struct device_option *o, struct device *d)
{
    struct device_candidate c = {.device = d, .option = o};
    if (!candidate_measure(a, &c)) {
        o->found.too_small++;
        return false;
    }
    enum device_verdict verdict = candidate_check(a, o, &c);
    o->found.matching++;
    if (verdict != DEVICES_FIT) {
        o->found.unavailable[verdict]++;
        return false;
    }
    a->steps += 10;
    a->has_counters |= d->draw_count > 0;
    a->has_shares |= c.share_count > 0;
    mem_grow(a->candidates, a->candidate_count, a->candidate_cap, 64);
    a->candidates[a->candidate_count++] = c;
    return true;
}

/* Considers the devices of one slice, until `wanted` candidates without counters or shares have been found. */
static void option_scan(struct device_attempt *a, struct device_option *o, struct slice_part part,
                        const struct slice_selected *selected, uint32_t *wanted)
{
    device_set blocked = o->is_admin ? 0 : part.slice->blocked;
    device_set matching = selected->matching & part.devices;
    device_set failing = selected->failing & part.devices & ~(o->count ? blocked : 0);
    if (o->count && o->capacity.type != MP_MAP) {
        /* Counting the devices in use at once keeps full nodes cheap. */
        o->found.matching += device_set_size(matching & blocked);
        o->found.unavailable[DEVICES_IN_USE] += device_set_size(matching & blocked);
        matching &= ~blocked;
    }
    for (device_set rest = matching | failing; rest && *wanted; rest &= rest - 1) {
        struct device *d = &part.slice->devices[device_set_first(rest)];
        a->steps += 2;
        if (failing & device_set_of(d->index)) {
            mem_grow(a->failures, a->failure_count, a->failure_cap, 16);
            a->failures[a->failure_count++] = (struct selector_failure){d, a->candidate_count};
        } else if (option_consider(a, o, d) && !d->draw_count && !d->is_shared) {
            --*wanted;
        }
    }
}

static enum device_verdict option_verdict(const struct device_attempt *a,
                                          const struct option_findings *f)
{
    enum device_verdict commonest = DEVICES_IN_USE;
    if (f->needed > CLAIM_DEVICES_MAX) return DEVICES_TOO_MANY;
    if (f->end - f->first >= f->needed) return DEVICES_FIT;
    if (f->matching < f->needed && a->bad_pool) return device_pool_verdict(a->bad_pool);
    if (f->matching < f->needed) return f->matching ? DEVICES_TOO_FEW : DEVICES_NO_MATCH;
    for (enum device_verdict v = DEVICES_IN_USE; v < DEVICE_VERDICTS; v++)
        if (f->unavailable[v] > f->unavailable[commonest]) commonest = v;
    return commonest;
}

bool device_option_find_candidates(struct device_inventory *inv, struct device_option *o)
{
    struct device_attempt *a = &inv->attempt;
    struct option_findings *f = &o->found;
    const struct device_selectors selectors = device_option_selectors(o);
    /* Without constraints, the first solution needs no more candidates than the whole demand has devices. */
    uint32_t wanted = o->count && !o->constraint_count ? a->demand->maximum : UINT32_MAX;
    f->first = a->candidate_count;
    f->first_failure = a->failure_count;
    for (uint32_t i = 0; i < a->parts.count && wanted && !device_attempt_is_spent(a); i++) {
        if (a->may_skip_slices && o->count &&
            a->candidate_count - f->first >= a->demand->maximum + SPARE_CANDIDATES) {
            a->has_skipped_slices = true;
            break;
        }
        struct slice_part part = a->parts.items[i];
        a->steps += SLICE_STEPS;
        if (!part.devices || !device_slice_is_usable(part.slice)) continue;
        const struct slice_selected *selected =
            device_selection_of_slice(&inv->selection, &selectors, part.slice);
        if (!selected) return false;
        option_scan(a, o, part, selected, &wanted);
    }
    f->end = a->candidate_count;
    f->end_failure = a->failure_count;
    /* As in Kubernetes, "all" leaves out the shared devices that are full, and means at least one. */
    uint32_t all = f->matching - f->unavailable[DEVICES_NO_CAPACITY];
    f->needed = o->count ? o->count : all ? all : 1;
    f->verdict = option_verdict(a, f);
    return true;
}
