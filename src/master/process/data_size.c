#include "master/process/data_size.h"

#include <fts.h>
#include <sys/stat.h>

enum { EVERY_MS = 60 * 1000, BLOCK = 512 };

static uint64_t directory_bytes(const char *dir)
{
    char *const roots[] = {(char *)dir, NULL};
    uint64_t bytes = 0;
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    for (FTSENT *entry; tree && (entry = fts_read(tree));)
        if (entry->fts_info == FTS_F) bytes += (uint64_t)entry->fts_statp->st_blocks * BLOCK;
    if (tree) fts_close(tree);
    return bytes;
}

static void data_size_work(struct bulk_job *job)
{
    struct data_size *d = container_of(job, struct data_size, job);
    struct store_usage disk = store_usage(d->core->store);
    d->bytes = directory_bytes(d->dir);
    if (disk.disk_bytes) disk_forecast_add(&d->forecast, d->now_ms, disk.disk_free_bytes);
    d->full_s = disk_forecast_full_s(&d->forecast);
}

static void data_size_done(struct bulk_job *job, int ran)
{
    struct data_size *d = container_of(job, struct data_size, job);
    d->running = false;
    health_work_end(&d->core->health_problems, HEALTH_WORK_DATA_SIZE);
    if (ran) return;
    d->core->members.own.data_bytes = d->bytes;
    d->core->members.own.disk_full_s = d->full_s;
}

void data_size_tick(struct data_size *d, struct bulk *bulk)
{
    uint64_t now_ms = core_now_ms(d->core);
    if (d->running || now_ms < d->due_ms) return;
    d->due_ms = now_ms + EVERY_MS;
    d->running = true;
    health_work_begin(&d->core->health_problems, HEALTH_WORK_DATA_SIZE, now_ms);
    d->now_ms = now_ms;
    d->job = (struct bulk_job){data_size_work, data_size_done};
    bulk->submit(bulk, &d->job);
}
