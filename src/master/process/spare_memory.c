#include "master/process/spare_memory.h"

#include "base/mem.h"

#include <malloc.h>
#include <stdio.h>
#include <unistd.h>

enum { EVERY_MS = 2000, MIB = 1 << 20, GROWTH = 32 * MIB, STEADY = MIB };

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
    malloc_trim(0);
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
    s->trims = spare_memory_due(s, allocated_bytes());
    s->running = true;
    s->job = (struct bulk_job){spare_memory_work, spare_memory_done};
    bulk->submit(bulk, &s->job);
}
