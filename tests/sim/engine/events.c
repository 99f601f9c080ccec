/* The event queue in virtual time, and the random numbers of a run. */
#include "sim.h"

#include "base/mem.h"

#include <setjmp.h>
#include <xxhash.h>

struct sim *sim_current;

static bool event_before(const struct sim_event *a, const struct sim_event *b)
{
    return a->at != b->at ? a->at < b->at : a->order < b->order;
}

static void heap_push(struct sim *s, struct sim_event e)
{
    if (s->count == s->capacity) {
        s->capacity = s->capacity ? s->capacity * 2 : 1024;
        s->heap = mem_resize(s->heap, s->capacity * sizeof *s->heap);
    }
    size_t i = s->count++;
    for (; i > 0 && event_before(&e, &s->heap[(i - 1) / 2]); i = (i - 1) / 2)
        s->heap[i] = s->heap[(i - 1) / 2];
    s->heap[i] = e;
}

static struct sim_event heap_pop(struct sim *s)
{
    struct sim_event first = s->heap[0], last = s->heap[--s->count];
    size_t i = 0;
    for (size_t child; (child = 2 * i + 1) < s->count; i = child) {
        if (child + 1 < s->count && event_before(&s->heap[child + 1], &s->heap[child])) child++;
        if (!event_before(&s->heap[child], &last)) break;
        s->heap[i] = s->heap[child];
    }
    if (s->count) s->heap[i] = last;
    return first;
}

void sim_after(struct sim *s, struct master_process *process, uint64_t delay_us,
               void (*run)(void *), void *arg)
{
    heap_push(
        s, (struct sim_event){s->now_us + s->synced_us + delay_us, s->order++, run, arg, process});
}

/* Events for a paused process are postponed to the end of the pause. */
static bool event_postpone(struct sim *s, struct sim_event *e)
{
    if (!e->process || e->process->paused_until <= s->now_us) return false;
    e->at = e->process->paused_until;
    e->order = s->order++;
    heap_push(s, *e);
    return true;
}

/* A process that stops itself (trace_fatal) leaves its event at once. */
void sim_exit_event(struct sim *s)
{
    if (!s->running) sim_fail(s, "a master stops itself outside its own events");
    longjmp(s->event_exit, 1);
}

static void event_run(struct sim *s, const struct sim_event *e)
{
    s->running = e->process;
    s->synced_us = 0;
    if (setjmp(s->event_exit) == 0)
        e->run(e->arg);
    else
        master_exited(s);
    if (e->process && s->synced_us) process_pause(e->process, s->synced_us);
    s->running = NULL;
    s->synced_us = 0;
}

bool sim_step(struct sim *s, uint64_t until_us)
{
    if (s->count == 0 || s->heap[0].at > until_us) {
        s->now_us = until_us;
        return false;
    }
    struct sim_event e = heap_pop(s);
    if (e.at > s->now_us) s->now_us = e.at;
    if ((e.process && e.process->dead) || event_postpone(s, &e)) return true;
    s->counts.events++;
    event_run(s, &e);
    if (s->crash_pending) master_crash_now(s);
    if (e.process && !e.process->dead && s->sites) {
        site_process_check(e.process);
    } else if (e.process && !e.process->dead) {
        truth_check_process(e.process);
        raft_check(e.process);
        scenario_observe(s);
    }
    return true;
}

void sim_run(struct sim *s, uint64_t us)
{
    for (uint64_t until = s->now_us + us; sim_step(s, until);) {
    }
}

uint64_t sim_random(struct sim *s)
{
    uint64_t z = (s->random += 0x9e3779b97f4a7c15ull);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ull;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebull;
    return z ^ (z >> 31);
}

uint64_t random_below(struct sim *s, uint64_t n)
{
    return n ? sim_random(s) % n : 0;
}

uint64_t random_between(struct sim *s, uint64_t a, uint64_t b)
{
    return a + random_below(s, b - a + 1);
}

bool random_chance(struct sim *s, unsigned per_mille)
{
    return per_mille && random_below(s, 1000) < per_mille;
}

uint64_t sim_seed_hash(const struct sim *s, const char *what)
{
    return XXH3_64bits_withSeed(what, strlen(what), s->seed);
}

void sim_mix(struct sim *s, const char *what, const void *bytes, size_t n)
{
    uint64_t head[3] = {s->hash, s->now_us, XXH3_64bits(what, strlen(what))};
    s->hash = XXH3_64bits_withSeed(bytes, n, XXH3_64bits(head, sizeof head));
    if (s->verbose)
        fprintf(stderr, "%12.6f %s %zu %016llx\n", (double)s->now_us / US, what, n,
                (unsigned long long)s->hash);
}
