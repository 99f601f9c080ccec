#include "bench/arrivals/pacer.h"

#include "base/mem.h"

/* The clock stops in vain at most this many times for one pod. */
enum { PACER_MISSES_MAX = 3 };

enum paced_phase { PACED_UNSENT, PACED_UNDECIDED, PACED_WAITING, PACED_BOUND, PACED_GONE };

struct paced_pod {
    uint32_t position; /* The index in `waiting`, in the phase PACED_WAITING. */
    uint8_t phase, misses;
    bool deleting;
};

struct paced_node {
    const struct arrival_node_state *state; /* NULL until the node is created. */
    __int128 requested[AMOUNT_COUNT];
    bool writing, freed;
};

struct pacer {
    const struct arrivals *arrivals;
    size_t next,
        preparation; /* The index of the next event, and the number of those that build the initial state. */
    double now_s;
    struct paced_pod *pods;
    struct paced_node *nodes;
    struct arrival_stay *stays;
    uint32_t *waiting, *freed; /* The unschedulable pods, and the nodes that have gained space. */
    size_t waiting_count, freed_count;
    size_t undecided,
        preemptors;     /* `preemptors` counts the undecided pods above the lowest priority. */
    size_t releasing;   /* The number of deletions and node writes that have not taken effect. */
    bool placing_given; /* The last creation named its node. */
    int64_t lowest_priority;
};

static bool event_is_preparation(const struct arrivals *a, const struct arrival_event *e)
{
    if (e->type == ARRIVAL_NODE) return e->at_s == 0;
    const struct arrival_pod *pod = &a->pods[e->index];
    return e->type == ARRIVAL_CREATE && pod->initial && pod->given_node != ARRIVAL_NO_NODE;
}

struct pacer *pacer_new(const struct arrivals *a)
{
    struct pacer *p = mem_new(struct pacer);
    *p = (struct pacer){.arrivals = a,
                        .pods = mem_zalloc((a->pod_count + 1) * sizeof *p->pods),
                        .stays = mem_alloc((a->pod_count + 1) * sizeof *p->stays),
                        .waiting = mem_alloc((a->pod_count + 1) * sizeof *p->waiting),
                        .nodes = mem_zalloc((a->node_count + 1) * sizeof *p->nodes),
                        .freed = mem_alloc((a->node_count + 1) * sizeof *p->freed),
                        .lowest_priority = INT64_MAX};
    for (size_t i = 0; i < a->pod_count; i++) {
        int64_t priority = a->pods[i].template->priority;
        p->stays[i] = ARRIVAL_UNPLACED;
        if (priority < p->lowest_priority) p->lowest_priority = priority;
    }
    while (p->preparation < a->event_count && event_is_preparation(a, &a->events[p->preparation]))
        p->preparation++;
    return p;
}

void pacer_free(struct pacer *p)
{
    mem_free(p->pods);
    mem_free(p->stays);
    mem_free(p->waiting);
    mem_free(p->nodes);
    mem_free(p->freed);
    mem_free(p);
}

/* --- what the cluster did --- */

static void pacer_set_phase(struct pacer *p, uint32_t index, enum paced_phase phase)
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
}

static void pacer_count_requests(struct pacer *p, uint32_t pod, int sign)
{
    struct paced_node *node = &p->nodes[p->stays[pod].node];
    for (size_t i = 0; i < AMOUNT_COUNT; i++)
        node->requested[i] += (__int128)sign * p->arrivals->pods[pod].template->requests.of[i];
}

static void pacer_mark_freed(struct pacer *p, uint32_t node)
{
    if (!p->nodes[node].freed) p->freed[p->freed_count++] = node;
    p->nodes[node].freed = true;
}

void pacer_node_written(struct pacer *p, uint32_t node)
{
    p->releasing -= p->nodes[node].writing;
    p->nodes[node].writing = false;
    pacer_mark_freed(p, node);
}

bool pacer_bound(struct pacer *p, uint32_t pod, uint32_t node)
{
    const struct arrival_pod *traced = &p->arrivals->pods[pod];
    enum paced_phase phase = p->pods[pod].phase;
    if (phase != PACED_UNDECIDED && phase != PACED_WAITING) return false;
    /* Later creations may have advanced the clock, but they did not make an undecided pod wait. */
    double at_s = phase == PACED_WAITING ? fmin(p->now_s, traced->deleted_s) : traced->created_s;
    p->stays[pod] = (struct arrival_stay){at_s, ARRIVAL_NEVER, node};
    pacer_count_requests(p, pod, 1);
    pacer_set_phase(p, pod, PACED_BOUND);
    return true;
}

void pacer_unschedulable(struct pacer *p, uint32_t pod)
{
    if (p->pods[pod].phase == PACED_UNDECIDED) pacer_set_phase(p, pod, PACED_WAITING);
}

void pacer_gone(struct pacer *p, uint32_t index)
{
    struct paced_pod *pod = &p->pods[index];
    if (pod->phase == PACED_UNSENT || pod->phase == PACED_GONE) return;
    if (pod->phase == PACED_BOUND) {
        pacer_count_requests(p, index, -1);
        pacer_mark_freed(p, p->stays[index].node);
    }
    if (!pod->deleting) p->stays[index].until_s = p->now_s;
    p->releasing -= pod->deleting;
    pacer_set_phase(p, index, PACED_GONE);
}

/* --- waiting pods that should be bound now --- */

static bool pacer_may_fit(const struct pacer *p, uint32_t pod, const struct paced_node *node)
{
    const struct arrival_template *t = p->arrivals->pods[pod].template;
    const struct arrival_node_state *state = node->state;
    if (!state || state->cordoned || state->removed || p->pods[pod].misses >= PACER_MISSES_MAX)
        return false;
    for (size_t i = 0; i < AMOUNT_COUNT; i++)
        if (t->requests.of[i] && node->requested[i] + t->requests.of[i] > state->capacity.of[i])
            return false;
    return !t->gpu_models || (state->gpu_model && strstr(t->gpu_models, state->gpu_model));
}

static bool pacer_is_certain(const struct pacer *p, uint32_t pod, const struct paced_node *node)
{
    return !p->arrivals->pods[pod].template->constrained && !node->state->taints.count;
}

/* Space only shrinks until a node is freed again, so a node on which no waiting pod fits is not checked twice. */
static enum pacer_state pacer_expectation(struct pacer *p)
{
    for (; p->freed_count; p->freed_count--) {
        struct paced_node *node = &p->nodes[p->freed[p->freed_count - 1]];
        enum pacer_state state = PACER_READY;
        for (size_t i = 0; i < p->waiting_count && state != PACER_EXPECTS; i++)
            if (pacer_may_fit(p, p->waiting[i], node))
                state = pacer_is_certain(p, p->waiting[i], node) ? PACER_EXPECTS : PACER_HOPES;
        if (state != PACER_READY) return state;
        node->freed = false;
    }
    return PACER_READY;
}

void pacer_give_up(struct pacer *p)
{
    for (size_t i = 0; i < p->waiting_count; i++) {
        uint32_t pod = p->waiting[i];
        size_t k = 0;
        while (k < p->freed_count && !pacer_may_fit(p, pod, &p->nodes[p->freed[k]])) k++;
        if (k < p->freed_count)
            p->pods[pod].misses +=
                pacer_is_certain(p, pod, &p->nodes[p->freed[k]]) ? PACER_MISSES_MAX : 1;
    }
    while (p->freed_count) p->nodes[p->freed[--p->freed_count]].freed = false;
}

/* --- the next event --- */

const struct arrival_event *pacer_peek(const struct pacer *p)
{
    return p->next < p->arrivals->event_count ? &p->arrivals->events[p->next] : NULL;
}

bool pacer_is_preparing(const struct pacer *p)
{
    return p->next < p->preparation;
}

static enum pacer_state pacer_poll_creation(struct pacer *p, const struct arrival_event *e)
{
    /* The scheduler has to know about a pod that bypasses it before it places the next one. The victims of a preemption
     * have to be evicted at the time of their preemptor. */
    bool given = p->arrivals->pods[e->index].given_node != ARRIVAL_NO_NODE;
    if (p->releasing || (p->undecided && given != p->placing_given) ||
        (p->preemptors && e->at_s > p->now_s))
        return PACER_BLOCKED;
    return pacer_expectation(p);
}

enum pacer_state pacer_poll(struct pacer *p)
{
    const struct arrival_event *e = pacer_peek(p);
    if (p->next == p->preparation && (p->releasing || p->undecided)) return PACER_BLOCKED;
    if (e && e->type == ARRIVAL_CREATE) return pacer_poll_creation(p, e);
    if (p->undecided || (e && e->type == ARRIVAL_NODE && p->nodes[e->index].writing))
        return PACER_BLOCKED;
    if (e && (!p->waiting_count || e->at_s == p->now_s)) return PACER_READY;
    if (p->releasing) return PACER_BLOCKED;
    enum pacer_state state = pacer_expectation(p);
    return state == PACER_READY && !e ? PACER_DONE : state;
}

bool pacer_take(struct pacer *p)
{
    const struct arrival_event *e = &p->arrivals->events[p->next++];
    p->now_s = e->at_s;
    if (e->type == ARRIVAL_CREATE) {
        p->placing_given = p->arrivals->pods[e->index].given_node != ARRIVAL_NO_NODE;
        pacer_set_phase(p, e->index, PACED_UNDECIDED);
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

const struct arrival_stay *pacer_stays(const struct pacer *p)
{
    return p->stays;
}
