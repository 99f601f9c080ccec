#include "base/work.h"
#include "kube/devices/attempt.h"

/* One call evaluates selectors for about a millisecond. */
enum { SELECTION_STEPS = 100000 };
/* A node can reach thousands of network-attached devices, of which the first few nearly always do. With this many
 * slices, a short search among those comes first. */
enum { MANY_SLICES = 64, SHORT_SEARCH_STEPS = ATTEMPT_STEPS_MAX / 20 };

static void attempt_begin(struct device_inventory *inv, struct device_demand *demand,
                          const struct object *node)
{
    struct device_attempt *a = &inv->attempt;
    arena_free(a->memory);
    a->memory = arena_new();
    a->demand = demand;
    a->node = node;
    a->rules = &inv->rules;
    a->steps = 10 * (demand->option_count + (uint64_t)1);
    a->steps_max = ATTEMPT_STEPS_MAX;
    a->has_skipped_slices = false;
    a->candidate_count = a->failure_count = a->pick_count = 0;
    a->has_counters = a->has_shares = a->ignores_counters = a->ignores_shares = false;
    a->outcome = (struct device_outcome){0};
    memset(&a->cause, 0, sizeof a->cause);
    a->parts = device_reach_all(&inv->reach, node, &inv->steps);
    a->bad_pool = NULL;
    for (uint32_t i = 0; i < a->parts.count && !a->bad_pool; i++) {
        const struct device_slice *slice = a->parts.items[i].slice;
        if (!device_slice_is_usable(slice) && slice->pool->problem) a->bad_pool = slice->pool;
    }
    inv->selection.steps = 0;
    inv->selection.steps_max = SELECTION_STEPS;
}

static enum device_verdict blame_option(struct device_attempt *a, const struct device_option *o,
                                        enum device_verdict verdict)
{
    a->cause.option = o;
    a->outcome.claim = o->claim;
    return verdict;
}

typedef enum device_verdict option_step(struct device_inventory *inv, struct device_option *o);

/* Runs the step for each option, until one does not return DEVICES_FIT. */
static enum device_verdict each_option(struct device_inventory *inv, option_step *step)
{
    const struct device_demand *demand = inv->attempt.demand;
    for (uint32_t i = 0; i < demand->request_count; i++)
        for (uint32_t k = 0; k < demand->requests[i].option_count; k++) {
            struct device_option *o = &demand->requests[i].options[k];
            enum device_verdict verdict = step(inv, o);
            if (verdict != DEVICES_FIT) return blame_option(&inv->attempt, o, verdict);
        }
    return DEVICES_FIT;
}

static enum device_verdict step_find_class(struct device_inventory *inv, struct device_option *o)
{
    o->found =
        (struct option_findings){.class = map_get(&inv->classes, o->class_name.p, o->class_name.n)};
    return o->found.class ? DEVICES_FIT : DEVICES_CLASS_MISSING;
}

static enum device_verdict blame_selector(struct device_inventory *inv,
                                          const struct device_option *o, uint32_t failure)
{
    struct device_attempt *a = &inv->attempt;
    const struct device_selectors selectors = device_option_selectors(o);
    a->cause.device = a->failures[failure].device;
    a->cause.selected = device_selection_of_device(&inv->selection, &selectors, a->cause.device);
    return blame_option(a, o, a->cause.selected ? DEVICES_SELECTOR_FAILED : DEVICES_UNFINISHED);
}

static enum device_verdict step_report_failure(struct device_inventory *inv,
                                               struct device_option *o)
{
    if (o->found.first_failure == o->found.end_failure) return DEVICES_FIT;
    return blame_selector(inv, o, o->found.first_failure);
}

static enum device_verdict step_find_candidates(struct device_inventory *inv,
                                                struct device_option *o)
{
    const struct device_attempt *a = &inv->attempt;
    if (!o->count && a->bad_pool) return device_pool_verdict(a->bad_pool);
    if (!device_option_find_candidates(inv, o)) return DEVICES_UNFINISHED;
    if (device_attempt_is_spent(a)) return DEVICES_TOO_COMPLEX;
    return o->count ? DEVICES_FIT : step_report_failure(inv, o);
}

/* Returns the fewest devices that the request needs, or 0 if none of its options has enough candidates. */
static uint32_t request_minimum(const struct device_request *r)
{
    uint32_t fewest = 0;
    for (const struct device_option *o = r->options; o < r->options + r->option_count; o++)
        if (o->found.verdict == DEVICES_FIT && (!fewest || o->found.needed < fewest))
            fewest = o->found.needed;
    return fewest;
}

/* Checks each request on its own, and the size of each claim. */
static enum device_verdict attempt_check_requests(struct device_attempt *a)
{
    const struct device_demand *demand = a->demand;
    uint32_t total = 0;
    for (uint32_t i = 0; i < demand->request_count; i++) {
        const struct device_request *r = &demand->requests[i];
        if (request_minimum(r)) continue;
        a->cause.request = r;
        return blame_option(a, r->options, r->options->found.verdict);
    }
    for (uint32_t i = demand->request_count; i--;) {
        struct device_request *r = &demand->requests[i];
        if (i + 1 == demand->claims[r->claim].end_request) total = 0;
        r->later_minimum = total;
        total += request_minimum(r);
        if (total > CLAIM_DEVICES_MAX) return blame_option(a, r->options, DEVICES_TOO_MANY);
    }
    return DEVICES_FIT;
}

/* Finds out why the search has failed, by dropping rules until it succeeds. */
static enum device_verdict attempt_diagnose(struct device_attempt *a)
{
    if (device_attempt_is_spent(a)) return DEVICES_TOO_COMPLEX;
    while (a->constraints_end > a->demand->constraints && !device_attempt_is_spent(a)) {
        a->cause.constraint = --a->constraints_end;
        if (!device_search(a)) continue;
        a->outcome.claim = a->cause.constraint->claim;
        return DEVICES_CONSTRAINT;
    }
    a->ignores_counters = true;
    if (a->has_counters && device_search(a)) return DEVICES_NO_COUNTERS;
    a->ignores_shares = true;
    return a->has_shares && device_search(a) ? DEVICES_NO_CAPACITY : DEVICES_CONFLICT;
}

static bool is_taken_before(struct device_attempt *a, const struct device_request *r,
                            const struct device *d)
{
    a->steps += r->first_pick / 8;
    for (uint32_t i = 0; i < r->first_pick && !d->is_shared; i++)
        if (a->picks[i]->device == d) return true;
    return false;
}

/* Kubernetes evaluates selectors as it goes, so an error counts only on a device that comes before the solution. */
static enum device_verdict request_check_failures(struct device_inventory *inv,
                                                  const struct device_request *r)
{
    struct device_attempt *a = &inv->attempt;
    const struct device_candidate *last = a->picks[r->first_pick + r->chosen->found.needed - 1];
    for (const struct device_option *o = r->options; o <= r->chosen; o++)
        for (uint32_t i = o->found.first_failure; i < o->found.end_failure; i++) {
            if (a->candidates + a->failures[i].before > last) break;
            if (device_attempt_is_spent(a)) return DEVICES_TOO_COMPLEX;
            if (!is_taken_before(a, r, a->failures[i].device)) return blame_selector(inv, o, i);
        }
    return DEVICES_FIT;
}

static enum device_verdict attempt_accept(struct device_inventory *inv)
{
    struct device_attempt *a = &inv->attempt;
    for (uint32_t i = 0; i < a->demand->request_count; i++) {
        const struct device_request *r = &a->demand->requests[i];
        enum device_verdict verdict = request_check_failures(inv, r);
        if (verdict != DEVICES_FIT) return verdict;
        a->outcome.fallbacks += (uint32_t)(r->chosen - r->options);
    }
    a->outcome.devices = a->pick_count;
    return DEVICES_FIT;
}

/* Without a solution, an error counts unless its request comes after one that cannot be satisfied. */
static enum device_verdict step_report_reached_failure(struct device_inventory *inv,
                                                       struct device_option *o)
{
    const struct device_request *stuck = inv->attempt.cause.request;
    if (stuck && o->number >= stuck->options->number + stuck->option_count) return DEVICES_FIT;
    return step_report_failure(inv, o);
}

static enum device_verdict attempt_run(struct device_inventory *inv)
{
    struct device_attempt *a = &inv->attempt;
    if (a->demand->problem) {
        a->outcome.claim = a->demand->invalid_claim;
        return DEVICES_CLAIM_INVALID;
    }
    a->constraints_end = a->demand->constraints + a->demand->constraint_count;
    enum device_verdict verdict = each_option(inv, step_find_class);
    if (verdict == DEVICES_FIT) verdict = each_option(inv, step_find_candidates);
    if (verdict != DEVICES_FIT) return verdict;
    if (a->has_skipped_slices) a->steps_max = a->steps + SHORT_SEARCH_STEPS;
    verdict = attempt_check_requests(a);
    if (verdict == DEVICES_FIT && device_search(a)) return attempt_accept(inv);
    enum device_verdict failure = each_option(inv, step_report_reached_failure);
    if (failure != DEVICES_FIT) return failure;
    return verdict == DEVICES_FIT ? attempt_diagnose(a) : verdict;
}

static struct device_outcome attempt_make(struct device_inventory *inv,
                                          struct device_demand *demand, const struct object *node,
                                          bool may_skip_slices)
{
    struct device_attempt *a = &inv->attempt;
    uint64_t before = inv->steps;
    attempt_begin(inv, demand, node);
    a->may_skip_slices = may_skip_slices && a->parts.count >= MANY_SLICES;
    a->outcome.verdict = attempt_run(inv);
    for (uint32_t i = 0; i < demand->constraint_count; i++) {
        map_free(&demand->constraints[i].by_bytes);
        demand->constraints[i].values = NULL;
    }
    inv->steps += a->steps + inv->selection.steps;
    work_add((inv->steps - before) * WORK_STEP);
    return a->outcome;
}

struct device_outcome device_allocate(struct device_inventory *inv, struct device_demand *demand,
                                      const struct object *node)
{
    struct device_outcome o = attempt_make(inv, demand, node, true);
    bool is_best = o.verdict == DEVICES_FIT && !o.fallbacks;
    if (is_best || o.verdict == DEVICES_UNFINISHED || !inv->attempt.has_skipped_slices) return o;
    return attempt_make(inv, demand, node, false);
}
