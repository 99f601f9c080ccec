/* How fast a log is folded from its first entry on, and how much memory the state takes:
 *   bench_replay DIR    a master's data directory without keyframes */
#include "base/mem.h"
#include "history/replay/replay.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <time.h>

static double seconds(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static size_t heap_bytes(void)
{
    struct mallinfo2 all = mallinfo2();
    return all.uordblks + all.hblkhd;
}

static int measure(struct store *s, struct error *err)
{
    struct replay *r;
    size_t heap = heap_bytes(), objects = 0;
    double cpu = seconds(CLOCK_PROCESS_CPUTIME_ID), own = seconds(CLOCK_THREAD_CPUTIME_ID);
    int rc = replay_open(&r, s, UINT64_MAX, err);
    if (!rc) rc = replay_to(r, UINT64_MAX, err);
    if (rc != E_NOTFOUND) return rc;
    cpu = seconds(CLOCK_PROCESS_CPUTIME_ID) - cpu;
    own = seconds(CLOCK_THREAD_CPUTIME_ID) - own;
    world_share_statuses(replay_world(r));
    heap = heap_bytes() - heap;
    struct world *w = replay_world(r);
    double events = (double)w->revision;
    for (unsigned i = 0; i < kind_count(); i++) objects += world_count(w, kind_at(i));
    printf("%" PRIu64 " events: %.2f us of CPU time each, %.2f of them on the thread that folds\n",
           w->revision, cpu * 1e6 / events, own * 1e6 / events);
    printf("%zu objects: %zu bytes each\n", objects, objects ? heap / objects : 0);
    replay_close(r);
    return 0;
}

int main(int argc, char **argv)
{
    struct error err = {0};
    struct store *s;
    if (argc != 2) {
        fputs("usage: bench_replay DIR\n", stderr);
        return 2;
    }
    mem_use_huge_pages();
    int rc = store_open(&s, &(struct store_options){.dir = argv[1], .read_only = true}, &err);
    if (!rc) {
        rc = measure(s, &err);
        store_close(s);
    }
    if (rc) fprintf(stderr, "bench_replay: %s\n", err.text);
    return rc != 0;
}
