/* Lets the scheduler place new pods in the events that create them, which saves an entry for their bindings.
 *
 * A client's pod is placed as it arrives. Controllers may create many pods in one turn, which the scheduler's queue
 * must order by priority. Their pods are therefore collected until all subscribers have had their turn, and are placed
 * only if the queue would have taken them in the same order. */
#include "actors/system/system_internal.h"

#include <assert.h>

/* Collected pods do not count towards the size of the batch yet, so they must be small. */
enum { COLLECTED_BODY_MAX = 16 * 1024 };

static bool placement_is_allowed(struct system *s)
{
    /* If an admission rule matches bindings, the binding must be a separate request. */
    const struct rule_target binding = {kind_pod, STR("binding"), RULE_CREATE};
    return s->world->placer && system_has_feature(s, FEATURE_PLACED_PODS) &&
           !rule_index_phases(admission_rules(s->admission), &binding);
}

/* A pod that is not committed yet is not in the scheduler's queue, but controllers' pods must not overtake it. */
static bool queue_awaits_pods(const struct system *s)
{
    return s->new_pods.open_has_unplaced || (s->in_flight && s->new_pods.in_flight_has_unplaced) ||
           s->backlog_count;
}

static void add_new_pod(struct system *s, struct command *c, struct decision *d, bool places)
{
    struct pod_placer *placer = s->world->placer;
    if (places) placer->place(placer, c, &d->events[0], batch_time(s));
    c->placed = d->events[0].placed_by.p != NULL;
    s->new_pods.open_has_unplaced |= !c->placed;
    batch_add(s, c, d);
}

static void add_collected_pods(struct system *s, bool places)
{
    struct new_pods *n = &s->new_pods;
    for (unsigned i = 0; i < n->count; i++) {
        struct decision d = {.events = {n->collected[i].event}, .count = 1};
        add_new_pod(s, n->collected[i].command, &d, places && !queue_awaits_pods(s));
        decision_release(&d);
    }
    n->count = 0;
    n->collects = false;
}

static bool pod_may_be_collected(const struct new_pods *n, const struct decision *d)
{
    const struct doc *body = d->events[0].body;
    if (n->count == COUNT_OF(n->collected) || d->count > 1 || body->len > COLLECTED_BODY_MAX)
        return false;
    const struct doc *first = n->count ? n->collected[0].event.body : body;
    return first == body || mp_i64(doc_path(first, "spec.priority"), 0) ==
                                mp_i64(doc_path(body, "spec.priority"), 0);
}

void new_pods_collect(struct system *s, uint64_t now_ms)
{
    assert(!s->new_pods.count);
    s->new_pods.collects = s->world->placer && !pace_is_busy(s, now_ms);
}

bool new_pods_take(struct system *s, struct command *c, struct decision *d)
{
    struct new_pods *n = &s->new_pods;
    struct event *e = &d->events[0];
    if (c->kind != kind_pod || e->type != EVENT_CREATED || e->node.n) return false;
    if (c->api_version) {
        add_new_pod(s, c, d, placement_is_allowed(s));
    } else if (n->collects && pod_may_be_collected(n, d) && placement_is_allowed(s)) {
        n->collected[n->count++] = (struct collected_pod){c, *e};
        d->count = 0; /* The collected event now owns the documents. */
    } else {
        add_collected_pods(s, false);
        add_new_pod(s, c, d, false);
    }
    return true;
}

void new_pods_place(struct system *s)
{
    add_collected_pods(s, true);
}
