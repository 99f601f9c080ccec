#include "bench/arrivals/pacer_internal.h"

#include "base/mem.h"

#include <assert.h>

/* A pod that is preempted more often is not created again, so that no scheduler can make a replay endless. */
enum { PACER_RESTARTS_MAX = 100 };

static bool event_is_preparation(const struct arrivals *a, const struct arrival_event *e)
{
    if (e->type == ARRIVAL_NODE) return e->at_s == 0;
    const struct arrival_pod *pod = &a->pods[e->index];
    return e->type == ARRIVAL_CREATE && pod->initial && pod->given_node != ARRIVAL_NO_NODE;
}

/* At equal times, deletions come before creations, and otherwise the pods keep their order. */
static int due_compare(const void *key, const struct tree_node *node)
{
    const struct arrival_event *a = key, *b = container_of(node, struct paced_pod, by_time)->due;
    if (a->at_s != b->at_s) return a->at_s < b->at_s ? -1 : 1;
    if (a->type != b->type) return a->type == ARRIVAL_DELETE ? -1 : 1;
    return a->index < b->index ? -1 : a->index > b->index;
}

struct pacer *pacer_new(const struct arrivals *a, enum pacing pacing)
{
    assert(pacing != PACING_CONCURRENT || !a->runs_from_placement);
    struct pacer *p = mem_new(struct pacer);
    *p = (struct pacer){.arrivals = a,
                        .pacing = pacing,
                        .due.compare = due_compare,
                        .pods = mem_zalloc((a->pod_count + 1) * sizeof *p->pods),
                        .stays = mem_alloc((a->pod_count + 1) * sizeof *p->stays),
                        .waiting = mem_alloc((a->pod_count + 1) * sizeof *p->waiting),
                        .unexamined = mem_alloc((a->pod_count + 1) * sizeof *p->unexamined),
                        .nodes = mem_zalloc((a->node_count + 1) * sizeof *p->nodes),
                        .freed = mem_alloc((a->node_count + 1) * sizeof *p->freed),
                        .lowest_priority = INT64_MAX};
    for (size_t i = 0; i < a->pod_count; i++) {
        int64_t priority = a->pods[i].template->priority;
        p->stays[i] = ARRIVAL_UNPLACED;
        if (priority < p->lowest_priority) p->lowest_priority = priority;
    }
    for (size_t i = 0; i < a->node_count; i++) list_init(&p->nodes[i].pods);
    while (p->preparation < a->event_count && event_is_preparation(a, &a->events[p->preparation]))
        p->preparation++;
    return p;
}

void pacer_free(struct pacer *p)
{
    mem_free(p->pods);
    mem_free(p->stays);
    mem_free(p->evictions);
    mem_free(p->waiting);
    mem_free(p->unexamined);
    mem_free(p->nodes);
    mem_free(p->freed);
    mem_free(p);
}

/* Replaces the pod's next event. `event` may be NULL. */
static void pacer_plan(struct pacer *p, struct paced_pod *pod, const struct arrival_event *event)
{
    if (pod->due) tree_remove(&p->due, &pod->by_time);
    pod->due = event;
    if (event) tree_insert(&p->due, event, &pod->by_time, event->index * 2654435761u);
}

/* --- what the cluster did --- */

void pacer_set_phase(struct pacer *p, uint32_t index, enum paced_phase phase)
{
    struct paced_pod *pod = &p->pods[index];
    bool preempts = p->arrivals->pods[index].template->priority > p->lowest_priority;
    if (pod->phase == PACED_UNDECIDED) {
        p->undecided--;
        p->preemptors -= preempts;
    } else if (pod->phase == PACED_WAITING) {
        uint32_t last = p->waiting[--p->waiting_count];
        p->waiting[pod->position] = last;
        p->pods[last].position = pod->position;
    }
    pod->phase = (uint8_t)phase;
    if (phase == PACED_UNDECIDED) {
        p->undecided++;
        p->preemptors += preempts;
    } else if (phase == PACED_WAITING) {
        pod->position = (uint32_t)p->waiting_count;
        p->waiting[p->waiting_count++] = index;
    }
    p->has_given_up &= phase == PACED_WAITING;
}

static void pacer_count_requests(struct pacer *p, uint32_t pod, int sign)
{
    struct paced_node *node = &p->nodes[p->stays[pod].node];
    for (size_t i = 0; i < AMOUNT_COUNT; i++)
        node->requested[i] += (__int128)sign * p->arrivals->pods[pod].template->requests.of[i];
    if (sign > 0)
        list_push(&node->pods, &p->pods[pod].on_node);
    else
        list_remove(&p->pods[pod].on_node);
}

static void pacer_mark_freed(struct pacer *p, uint32_t node)
{
    if (!p->nodes[node].freed) p->freed[p->freed_count++] = node;
    p->nodes[node].freed = true;
    p->nodes[node].is_doubtful = false;
    p->has_given_up = false;
}

void pacer_node_written(struct pacer *p, uint32_t node)
{
    p->releasing -= p->nodes[node].writing;
    p->nodes[node].writing = false;
    p->has_changed_node = p->next > p->preparation;
    pacer_mark_freed(p, node);
}

static double pacer_binding_time_s(const struct pacer *p, uint32_t pod)
{
    const struct arrival_pod *traced = &p->arrivals->pods[pod];
    /* Later creations may have advanced the clock, but they did not make an undecided pod wait. */
    if (p->pacing == PACING_CONCURRENT)
        return p->pods[pod].phase == PACED_WAITING ? fmin(p->now_s, traced->deleted_s)
                                                   : traced->created_s;
    /* A pod that is bound only at the time of its own deletion never runs, so it counts as not placed. */
    const bool is_over = traced->deleted_s <= p->now_s && traced->created_s < traced->deleted_s;
    return is_over ? ARRIVAL_NEVER : fmin(p->now_s, traced->deleted_s);
}

bool pacer_bound(struct pacer *p, uint32_t index, uint32_t node)
{
    struct paced_pod *pod = &p->pods[index];
    if (pod->phase != PACED_UNDECIDED && pod->phase != PACED_WAITING) return false;
    p->stays[index] = (struct arrival_stay){pacer_binding_time_s(p, index), ARRIVAL_NEVER, node};
    const struct paced_node *target = &p->nodes[node];
    if (target->state && !arrival_amounts_fit(&p->arrivals->pods[index].template->requests,
                                              target->requested, &target->state->capacity))
        p->ignored_pods = 0;
    pacer_count_requests(p, index, 1);
    pacer_set_phase(p, index, PACED_BOUND);
    pod->end = (struct arrival_event){arrival_stay_end_s(p->arrivals, index, p->stays[index]),
                                      ARRIVAL_DELETE, index, NULL};
    if (p->arrivals->runs_from_placement && pod->end.at_s != ARRIVAL_NEVER)
        pacer_plan(p, pod, &pod->end);
    return true;
}

bool pacer_unschedulable(struct pacer *p, uint32_t pod)
{
    p->ignored_pods = 0;
    if (p->pods[pod].phase != PACED_UNDECIDED) return false;
    pacer_set_phase(p, pod, PACED_WAITING);
    return true;
}

bool pacer_is_queued(const struct pacer *p, uint32_t index)
{
    const struct paced_pod *pod = &p->pods[index];
    return (pod->phase == PACED_UNDECIDED || pod->phase == PACED_WAITING) && !pod->deleting;
}

/* Queues a preempted pod again, as the controller of a Job would. Its earlier work is lost. */
static void pacer_restart(struct pacer *p, uint32_t index)
{
    struct paced_pod *pod = &p->pods[index];
    mem_grow(p->evictions, p->eviction_count, p->eviction_cap, 64);
    p->evictions[p->eviction_count++] = (struct arrival_eviction){index, p->stays[index]};
    p->stays[index] = ARRIVAL_UNPLACED;
    pod->restarts++;
    pod->restart = (struct arrival_event){p->now_s, ARRIVAL_CREATE, index, NULL};
    pacer_plan(p, pod, &pod->restart);
}

void pacer_gone(struct pacer *p, uint32_t index)
{
    struct paced_pod *pod = &p->pods[index];
    if (pod->phase == PACED_UNSENT || pod->phase == PACED_GONE) return;
    const bool was_bound = pod->phase == PACED_BOUND;
    if (was_bound) {
        pacer_count_requests(p, index, -1);
        pacer_mark_freed(p, p->stays[index].node);
    }
    const bool has_finished = pod->deleting || (pod->due && pod->due->at_s <= p->now_s);
    if (!has_finished) p->stays[index].until_s = p->now_s;
    p->releasing -= pod->deleting;
    pacer_set_phase(p, index, PACED_GONE);
    pacer_plan(p, pod, NULL);
    if (was_bound && !has_finished && p->arrivals->runs_from_placement &&
        p->arrivals->pods[index].given_node == ARRIVAL_NO_NODE &&
        pod->restarts < PACER_RESTARTS_MAX)
        pacer_restart(p, index);
}

/* --- the next event --- */

const struct arrival_event *pacer_peek(const struct pacer *p)
{
    const struct arrival_event *traced =
        p->next < p->arrivals->event_count ? &p->arrivals->events[p->next] : NULL;
    const struct tree_node *first = pacer_is_preparing(p) ? NULL : tree_first(&p->due);
    if (!first) return traced;
    const struct arrival_event *due = container_of(first, struct paced_pod, by_time)->due;
    return traced && traced->at_s < due->at_s ? traced : due;
}

bool pacer_is_preparing(const struct pacer *p)
{
    return p->next < p->preparation;
}

void pacer_set_clock(struct pacer *p, double now_s)
{
    p->now_s = fmax(p->now_s, now_s);
}

static void pacer_take_creation(struct pacer *p, uint32_t index)
{
    p->placing_given = p->arrivals->pods[index].given_node != ARRIVAL_NO_NODE;
    pacer_set_phase(p, index, PACED_UNDECIDED);
    p->pods[index].is_doubtful = false;
    if (p->pacing == PACING_CONCURRENT || p->placing_given || p->pods[index].is_unexamined) return;
    p->pods[index].is_unexamined = true;
    p->unexamined[p->unexamined_count++] = index;
}

bool pacer_take(struct pacer *p)
{
    const struct arrival_event *e = pacer_peek(p);
    if (e->type != ARRIVAL_NODE && e == p->pods[e->index].due)
        pacer_plan(p, &p->pods[e->index], NULL);
    else
        p->next++;
    pacer_set_clock(p, e->at_s);
    p->created = e->type == ARRIVAL_CREATE ? &p->arrivals->pods[e->index] : NULL;
    if (e->type == ARRIVAL_CREATE) {
        pacer_take_creation(p, e->index);
        return true;
    }
    if (e->type == ARRIVAL_DELETE) {
        if (p->pods[e->index].phase == PACED_GONE) return false;
        p->pods[e->index].deleting = true;
        p->releasing++;
        return true;
    }
    struct paced_node *node = &p->nodes[e->index];
    node->state = e->state;
    node->writing = true;
    p->releasing++;
    return true;
}

size_t pacer_undecided(const struct pacer *p)
{
    return p->undecided;
}

struct arrival_outcome pacer_outcome(const struct pacer *p)
{
    return (struct arrival_outcome){p->stays, p->evictions, p->eviction_count};
}
