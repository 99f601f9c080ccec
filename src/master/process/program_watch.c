#include "master/process/program_watch.h"

#include <stdio.h>

enum { PROGRAM_LOOK_MS = 1000 };

static void program_watch_work(struct bulk_job *job)
{
    installed_program_find(&container_of(job, struct program_watch, job)->installed);
}

static void program_watch_done(struct bulk_job *job, int ran)
{
    struct program_watch *w = container_of(job, struct program_watch, job);
    struct peer_status *own = &w->core->members.own;
    w->running = false;
    if (ran) return;
    snprintf(own->installed, sizeof own->installed, "%s", installed_program_name(&w->installed));
}

void program_watch_tick(struct program_watch *w, struct bulk *bulk)
{
    uint64_t now_ms = core_now_ms(w->core);
    if (w->running || now_ms < w->due_ms) return;
    w->due_ms = now_ms + PROGRAM_LOOK_MS;
    if (!installed_program_has_changed(&w->seen)) return;
    w->running = true;
    w->job = (struct bulk_job){program_watch_work, program_watch_done};
    bulk->submit(bulk, &w->job);
}
