/* Combines candidates by backtracking, in the order in which Kubernetes tries them.
 *
 * The first pass takes the first possible candidate each time, which nearly always succeeds. The second pass is
 * exhaustive, but skips what cannot be the first solution: other orders of the same devices, a device that is
 * interchangeable with one that has failed, a state that has failed before, and whatever lookahead.c rules out. */
#include "kube/devices/attempt.h"

static void draws_apply(const struct device_draw *draws, uint32_t count, int sign)
{
    for (uint32_t i = 0; i < count; i++) draws[i].counter->left -= (__int128)sign * draws[i].amount;
}

/* Takes the candidate if `sign` is 1, and gives it back if it is -1. */
static void pick_apply(const struct device_candidate *c, int sign)
{
    const struct device_option *o = c->option;
    struct device *d = c->device;
    d->picks += (uint32_t)sign;
    for (uint32_t i = 0; i < o->constraint_count; i++) {
        o->constraints[i]->picks += (uint32_t)sign;
        o->constraints[i]->common = c->values[i];
        c->values[i]->picks += (uint32_t)sign;
    }
    if (o->is_admin) return;
    d->consumers += (uint32_t)sign;
    bool is_only = d->consumers == (sign > 0 ? 1 : 0) && !device_is_allocated(d);
    if (is_only) draws_apply(d->draws, d->draw_count, sign);
    draws_apply(c->shares, c->share_count, sign);
}

static uint64_t shares_hash(uint64_t hash, const struct device_candidate *c)
{
    for (uint32_t i = 0; i < c->share_count; i++)
        hash = device_hash(hash, (uint64_t)c->shares[i].amount);
    return hash;
}

static uint64_t amounts_signature(const struct device *d)
{
    uint64_t hash = device_hash(0, 2u * d->is_shared + device_is_allocated(d));
    for (uint32_t i = 0; i < d->draw_count; i++)
        hash = device_hash(device_hash(hash, d->draws[i].counter->number),
                           (uint64_t)d->draws[i].amount);
    for (uint32_t i = 0; i < d->capacities.count; i++)
        hash = device_hash(hash, (uint64_t)d->capacities.items[i].left);
    return hash;
}

/* Gives each device a position, and a signature of everything that the search knows about it. */
static void search_sign_devices(struct device_attempt *a)
{
    for (uint32_t i = 0; i < a->candidate_count; i++) {
        const struct device_candidate *c = &a->candidates[i];
        struct device *d = c->device;
        if (d->search != a->search_number) {
            d->search = a->search_number;
            d->position = i;
            d->signature = amounts_signature(d);
        }
        d->signature = shares_hash(device_hash(d->signature, c->option->number), c);
        for (uint32_t k = 0; k < c->option->constraint_count; k++)
            d->signature = device_hash(d->signature, c->values[k]->number);
        a->steps += 1 + c->option->constraint_count;
    }
}

/* Returns a hash of what the picks so far mean for the requests from this one on. */
static uint64_t search_state(struct device_attempt *a, uint32_t request, uint32_t in_claim)
{
    uint64_t sum = device_hash(device_hash(0, request), in_claim);
    for (uint32_t i = 0; i < a->pick_count; i++) {
        const struct device_candidate *c = a->picks[i];
        const struct device_option *o = c->option;
        uint64_t hash = shares_hash(device_hash(UINT32_MAX, c->device->position), c);
        if (a->demand->has_admin) hash = device_hash(hash, 2 * (uint64_t)o->claim + o->is_admin);
        for (uint32_t k = 0; k < o->constraint_count; k++)
            if (o->constraints[k]->last_request >= request)
                hash = device_hash(hash, (uint64_t)(o->constraints[k] - a->demand->constraints));
        a->steps += 1 + o->constraint_count;
        sum += hash;
    }
    return sum;
}

/* Returns whether one of the candidates from `first` up to `c`, which have all failed, is as good as `c`. */
static bool search_has_tried(struct device_attempt *a, uint32_t first,
                             const struct device_candidate *c)
{
    if (c->device->picks) return false;
    for (const struct device_candidate *later = c; later > a->candidates + first; later--) {
        const struct device *d = later[-1].device;
        a->steps++;
        if (!d->picks && d->signature == c->device->signature) return true;
    }
    return false;
}

static bool search_request(struct device_attempt *a, uint32_t index);

static bool search_devices(struct device_attempt *a, struct search_position at)
{
    if (!at.missing) return search_request(a, at.request + 1);
    if (a->pick_count == DEMAND_DEVICES_MAX) a->steps += ATTEMPT_STEPS_MAX;
    if (a->looks_ahead && !device_lookahead(a, at)) return false;
    for (uint32_t i = at.next; i + at.missing <= at.option->found.end; i++) {
        const struct device_candidate *c = &a->candidates[i];
        if (device_attempt_is_spent(a)) return false;
        if (!device_candidate_is_possible(a, c)) continue;
        if (a->looks_ahead && search_has_tried(a, at.next, c)) continue;
        uint32_t claim = c->device->claim;
        c->device->claim = at.option->claim;
        a->picks[a->pick_count++] = c;
        pick_apply(c, 1);
        bool is_solved = search_devices(
            a, (struct search_position){at.request, at.option, i + 1, at.missing - 1});
        pick_apply(c, -1);
        c->device->claim = claim;
        if (is_solved) return true;
        a->pick_count--;
        if (!a->looks_ahead) return false;
    }
    return false;
}

static bool search_options(struct device_attempt *a, uint32_t index, uint32_t in_claim)
{
    struct device_request *r = &a->demand->requests[index];
    for (const struct device_option *o = r->options; o < r->options + r->option_count; o++) {
        const struct option_findings *f = &o->found;
        if (f->verdict != DEVICES_FIT) continue;
        if (in_claim + f->needed + r->later_minimum > CLAIM_DEVICES_MAX) continue;
        r->chosen = o;
        if (search_devices(a, (struct search_position){index, o, f->first, f->needed})) return true;
        if (!a->looks_ahead) return false;
    }
    return false;
}

static bool search_request(struct device_attempt *a, uint32_t index)
{
    const struct device_demand *demand = a->demand;
    if (index == demand->request_count) return true;
    struct device_request *r = &demand->requests[index];
    r->first_pick = a->pick_count;
    uint32_t first = demand->claims[r->claim].first_request;
    uint32_t in_claim = a->pick_count - demand->requests[first].first_pick;
    if (!a->looks_ahead) return search_options(a, index, in_claim);
    uint64_t state = search_state(a, index, in_claim), *dead_end = &a->dead_ends[state % DEAD_ENDS];
    /* Adding the number makes the entries of earlier searches meaningless without clearing them. */
    if (*dead_end == state + a->search_number) return false;
    if (search_options(a, index, in_claim)) return true;
    *dead_end = state + a->search_number;
    return false;
}

bool device_search(struct device_attempt *a)
{
    a->pick_count = 0;
    a->looks_ahead = false;
    if (search_request(a, 0)) return true;
    if (device_attempt_is_spent(a)) return false;
    if (!a->dead_ends) a->dead_ends = mem_zalloc(DEAD_ENDS * sizeof *a->dead_ends);
    a->search_number++;
    a->looks_ahead = true;
    search_sign_devices(a);
    return search_request(a, 0);
}
