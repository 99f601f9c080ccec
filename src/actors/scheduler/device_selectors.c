/* A selector that fails on one node stops its pod on all nodes, as in Kubernetes, so that the mistake is noticed. The
 * search for the best node examines too few nodes for that. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/scheduler/nodes/fit.h"

/* Kubernetes also examines only a part of a large cluster. */
enum { CHECKED_NODES_MAX = 200 };

static struct selector_check *selector_check_of(struct scheduler *s, const struct pod_devices *d)
{
    uint64_t key = d->need->id.lane[0] ^ d->view.filter, epoch = s->devices.selector_epoch;
    struct selector_check *c = &s->devices.selector_checks[key % SELECTOR_CHECKS];
    if (c->key != key || c->epoch != epoch) *c = (struct selector_check){key, epoch, 0};
    return c;
}

void devices_check_selectors(struct scheduler *s, struct pod_devices *d)
{
    if (d->problem || !d->need || d->view.only_node) return;
    const struct node_table *t = &s->placer.nodes;
    struct selector_check *c = selector_check_of(s, d);
    /* Slow checks must not use up the steps of the search that follows. Their deferred node makes it repeat, so one is
     * enough until then. */
    uint64_t slow_steps = s->devices.index.slow_steps;
    if (s->devices.index.deferred.len) return;
    for (; c->next < t->count && c->next < CHECKED_NODES_MAX; c->next++) {
        const struct node_row *row = &t->rows[c->next];
        if (!fit_selects(row, &d->view) || !fit_room(row, &d->view)) continue;
        enum device_verdict verdict = pod_devices_try_selectors(d, fit_device_node(row));
        if (verdict == DEVICES_SELECTOR_FAILED || verdict == DEVICES_UNFINISHED) break;
    }
    s->devices.index.slow_steps = slow_steps;
}
