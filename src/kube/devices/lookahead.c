/* Proves that a partial solution cannot be completed, by solving easier problems exactly.
 *
 * Each of them keeps one kind of conflict. It sorts the remaining candidates into bins of limited room: by device, by
 * their scarcest counter or capacity, or by their value of a distinctAttribute. A bipartite matching then shows whether
 * every request can get enough candidates. A request with several options may mix their candidates here, and needs only
 * as many as the smallest. */
#include "kube/devices/attempt.h"

struct lookahead_edge {
    struct device_request *request;
    struct device_bin *bin;
    uint32_t next; /* One more than the index of the previous edge into the same bin, or 0. */
    bool is_used;
};

struct relaxation {
    enum { BY_DEVICE, BY_AMOUNT, BY_VALUE } kind;
    const struct device_constraint *constraint;
    uint64_t round;
};

static struct device_bin *scarcest_bin(const struct device_draw *draws, uint32_t count,
                                       uint32_t *room)
{
    struct device_bin *bin = NULL;
    *room = DEMAND_DEVICES_MAX;
    for (uint32_t i = 0; i < count; i++) {
        /* The draw fits, so what is left lies between 0 and the counter's value. */
        int64_t times = draws[i].amount ? (int64_t)draws[i].counter->left / draws[i].amount : *room;
        if (times >= *room) continue;
        *room = (uint32_t)times;
        bin = &draws[i].counter->bin;
    }
    return bin;
}

/* Returns the candidate's bin and how many candidates like it fit there, or NULL if it competes with nothing. */
static struct device_bin *candidate_bin(struct device_attempt *a, const struct relaxation *x,
                                        const struct device_candidate *c, uint32_t *room)
{
    struct device *d = c->device;
    *room = 1;
    if (x->kind == BY_VALUE) {
        for (uint32_t i = 0; i < c->option->constraint_count; i++)
            if (c->option->constraints[i] == x->constraint) return &c->values[i]->bin;
        return NULL;
    }
    if (c->option->is_admin) return NULL;
    if (x->kind == BY_DEVICE) return d->is_shared ? NULL : &d->bin;
    a->steps += (c->share_count + d->draw_count) / 2;
    if (d->is_shared)
        return a->ignores_shares ? NULL : scarcest_bin(c->shares, c->share_count, room);
    if (d->draw_count && !a->ignores_counters) return scarcest_bin(d->draws, d->draw_count, room);
    return &d->bin;
}

static bool option_has_enough(struct device_attempt *a, const struct device_option *o,
                              uint32_t next, uint32_t missing)
{
    if (o->found.verdict != DEVICES_FIT) return false;
    for (; missing && next < o->found.end; next++)
        missing -= device_candidate_is_possible(a, &a->candidates[next]);
    return !missing;
}

/* Adds an edge for each possible candidate from the index `next` on, and returns how many of them have no bin. */
static uint32_t edges_add(struct device_attempt *a, const struct relaxation *x,
                          struct device_request *r, const struct device_option *o, uint32_t next)
{
    uint32_t unlimited = 0, room;
    for (; next < o->found.end; next++) {
        if (!device_candidate_is_possible(a, &a->candidates[next])) continue;
        struct device_bin *bin = candidate_bin(a, x, &a->candidates[next], &room);
        unlimited += !bin;
        if (!bin) continue;
        if (bin->round != x->round) *bin = (struct device_bin){.round = x->round};
        if (room > bin->room) bin->room = room;
        mem_grow(a->edges, a->edge_count, a->edge_cap, 64);
        a->edges[a->edge_count++] =
            (struct lookahead_edge){.request = r, .bin = bin, .next = bin->edges};
        bin->edges = a->edge_count;
    }
    return unlimited;
}

/* Adds the edges of a request, and sets how many of them it needs. Returns false if it has no possible option. */
static bool request_add_edges(struct device_attempt *a, const struct relaxation *x,
                              struct search_position at, uint32_t index)
{
    struct device_request *r = &a->demand->requests[index];
    r->first_edge = a->edge_count;
    r->missing = UINT32_MAX;
    for (const struct device_option *o = r->options; o < r->options + r->option_count; o++) {
        if (index == at.request && o != at.option) continue;
        uint32_t next = o == at.option ? at.next : o->found.first;
        uint32_t missing = o == at.option ? at.missing : o->found.needed;
        if (!option_has_enough(a, o, next, missing)) continue;
        uint32_t unlimited = edges_add(a, x, r, o, next);
        missing = missing > unlimited ? missing - unlimited : 0;
        if (missing < r->missing) r->missing = missing;
    }
    r->end_edge = a->edge_count;
    return r->missing != UINT32_MAX;
}

static bool request_augment(struct device_attempt *a, struct device_request *r);

/* Moves some request out of a full bin. */
static bool bin_make_room(struct device_attempt *a, struct device_bin *bin)
{
    if (bin->visit == a->stamp) return false;
    bin->visit = a->stamp;
    for (uint32_t i = bin->edges; i; i = a->edges[i - 1].next) {
        struct lookahead_edge *e = &a->edges[i - 1];
        a->steps++;
        if (!e->is_used || !request_augment(a, e->request)) continue;
        e->is_used = false;
        bin->used--;
        return true;
    }
    return false;
}

/* Matches one more device to the request, preferably without reassigning the devices of other requests. */
static bool request_augment(struct device_attempt *a, struct device_request *r)
{
    if (r->visit == a->stamp || device_attempt_is_spent(a)) return false;
    r->visit = a->stamp;
    for (int moves = 0; moves < 2; moves++)
        for (uint32_t i = r->first_edge; i < r->end_edge; i++) {
            struct lookahead_edge *e = &a->edges[i];
            a->steps += i % 4 == r->first_edge % 4;
            if (e->is_used) continue;
            if (moves ? !bin_make_room(a, e->bin) : e->bin->used >= e->bin->room) continue;
            e->is_used = true;
            e->bin->used++;
            return true;
        }
    return false;
}

static bool relaxation_is_solvable(struct device_attempt *a, struct search_position at,
                                   struct relaxation x)
{
    const struct device_demand *demand = a->demand;
    x.round = ++a->stamp;
    a->edge_count = 0;
    for (uint32_t i = at.request; i < demand->request_count; i++) {
        demand->requests[i].visit = 0;
        if (device_attempt_is_spent(a) || !request_add_edges(a, &x, at, i)) return false;
    }
    for (uint32_t i = at.request; i < demand->request_count; i++)
        for (uint32_t n = 0; n < demand->requests[i].missing; n++) {
            a->stamp++;
            if (!request_augment(a, &demand->requests[i])) return false;
        }
    return true;
}

/* Returns whether some value would do for a matchAttribute constraint that has none yet. */
static bool constraint_has_value(struct device_attempt *a, struct search_position at,
                                 struct device_constraint *k)
{
    bool is_solvable = !k->values;
    k->picks = 1;
    for (k->common = k->values; k->common && !is_solvable; k->common = k->common->next)
        is_solvable = relaxation_is_solvable(a, at, (struct relaxation){.kind = BY_DEVICE});
    k->picks = 0;
    return is_solvable;
}

bool device_lookahead(struct device_attempt *a, struct search_position at)
{
    if (!relaxation_is_solvable(a, at, (struct relaxation){.kind = BY_DEVICE})) return false;
    if ((a->has_counters || a->has_shares) &&
        !relaxation_is_solvable(a, at, (struct relaxation){.kind = BY_AMOUNT}))
        return false;
    for (struct device_constraint *k = a->demand->constraints; k < a->constraints_end; k++) {
        const struct relaxation by_value = {.kind = BY_VALUE, .constraint = k};
        a->steps++;
        if (k->last_request < at.request) continue;
        if (k->is_distinct && !relaxation_is_solvable(a, at, by_value)) return false;
        /* Trying every value is expensive. It pays while the current request could vary in vain, which is when the
         * request is subject to no constraint, and once at the start. */
        bool pays = !a->pick_count || !at.option->constraint_count;
        if (!k->is_distinct && !k->picks && pays && !constraint_has_value(a, at, k)) return false;
    }
    return true;
}
