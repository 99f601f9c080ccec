#include "master/process/spare_memory.h"

#include "actors/admission/admission.h"
#include "base/clock.h"
#include "base/mem.h"

#include <malloc.h>
#include <stdio.h>
#include <unistd.h>

enum { EVERY_MS = 2000, MIB = 1 << 20, GROWTH = 32 * MIB, STEADY = MIB };
enum { BUSY_PAUSE_MS = 60 * 1000 };

/* Once it has seen large blocks, glibc lets each thread keep up to 64 MiB there, which malloc_trim does not return. A
 * master keeps enough to handle a large object without page faults. To a recorder, the memory matters more. */
void spare_memory_limit_heaps(bool is_recording)
{
    int kept = is_recording ? MIB / 4 : 4 * MIB;
    mallopt(M_MMAP_THRESHOLD, kept);
    mallopt(M_TRIM_THRESHOLD, kept);
}

/* Folding sweeps too, but only for as long as there are writes. */
void spare_memory_sweep(struct spare_memory *s, struct world *w, uint64_t now_ms)
{
    enum { SLOTS_MIN = 1024, SLOTS_A_MS = 10, SLOTS_MAX = 16 * SLOTS_MIN };
    /* A quiet master calls less often, and must free its memory as soon. */
    const uint64_t slots = (now_ms - s->swept_ms) * SLOTS_A_MS;
    s->swept_ms = now_ms;
    if (burst_has_ended(&s->burst, w->revision, now_ms) && w->admission)
        admission_forget_pods(w->admission);
    docs_sweep(&w->docs, slots < SLOTS_MIN ? SLOTS_MIN : slots < SLOTS_MAX ? slots : SLOTS_MAX);
}

/* Returns the resident memory of the process, excluding file-backed pages. */
static size_t allocated_bytes(void)
{
    unsigned long all = 0, resident = 0, of_files = 0;
    FILE *f = fopen("/proc/self/statm", "r");
    if (!f) return 0;
    if (fscanf(f, "%lu %lu %lu", &all, &resident, &of_files) != 3) resident = of_files = 0;
    fclose(f);
    return (resident - of_files) * (size_t)sysconf(_SC_PAGESIZE);
}

static void spare_memory_work(struct bulk_job *job)
{
    struct spare_memory *s = container_of(job, struct spare_memory, job);
    if (s->store) store_unmap_pages(s->store);
    if (!s->trims) return;
    int64_t began_us = clock_read_us(CLOCK_THREAD_CPUTIME_ID);
    malloc_trim(0);
    /* Other threads may have to wait for a trim, so each microsecond of it earns a millisecond of pause. */
    s->trim_due_ms = s->due_ms + (uint64_t)(clock_read_us(CLOCK_THREAD_CPUTIME_ID) - began_us);
    atomic_store(&s->remaining, allocated_bytes());
}

static void spare_memory_done(struct bulk_job *job, int ran)
{
    (void)ran;
    container_of(job, struct spare_memory, job)->running = false;
}

bool spare_memory_due(struct spare_memory *s, size_t resident)
{
    bool steady = resident <= s->last + STEADY;
    s->last = resident;
    return steady && resident > atomic_load(&s->remaining) + GROWTH;
}

void spare_memory_tick(struct spare_memory *s, struct bulk *bulk, uint64_t now_ms)
{
    if (s->running || now_ms < s->due_ms) return;
    s->due_ms = now_ms + EVERY_MS;
    size_t resident = allocated_bytes();
    /* A busy master would soon need the pages again, and a trim splits its huge pages. */
    uint64_t trim_due_ms = s->trim_due_ms + (s->burst.is_busy ? BUSY_PAUSE_MS : 0);
    bool is_regular = now_ms >= trim_due_ms && resident <= s->last + STEADY;
    s->trims = spare_memory_due(s, resident) || is_regular;
    s->running = true;
    s->job = (struct bulk_job){spare_memory_work, spare_memory_done};
    bulk->submit(bulk, &s->job);
}
