/* Serves the paths of node/server/process_page.h for a master, and decides whether the master may restart now. */
#include "master/process/master_internal.h"

#include "api/server/reply.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/server/process_page.h"

#include <inttypes.h>

/* A restart on its way to the core thread and back. */
struct restart_job {
    struct inbox_task task;
    struct process_call *call;
};

/* The command checks this too, but another administrator may restart a master at the same time. With fewer than three
 * masters, every restart interrupts the cluster. */
static int restart_check_quorum(struct core *core, struct error *err)
{
    enum { SILENT_MS = 2 * MEMBERS_PERIOD_MS + 500 };
    struct members *m = &core->members;
    unsigned serving = 0;
    if (core->follows || m->voters < 3) return 0;
    for (unsigned slot = 1; slot <= m->count; slot++) {
        const struct member *p = members_get(m, slot);
        serving += p && p->up && p->known && !p->peer_status.not_serving &&
                   !p->peer_status.is_stopping && core_now_ms(core) - p->heard_ms < SILENT_MS &&
                   quorum_seat(core->quorum, slot).votes;
    }
    if (serving >= members_majority(m)) return 0;
    return error_set(err, E_BUSY, "without this master, only %u of %u would serve", serving,
                     m->voters);
}

/* An older version would ignore these files of a repair, and could vote as if the lost entries had never existed. */
static int restart_check_data(const struct master *m, const struct installed_program *p,
                              struct error *err)
{
    static const char *const repair_files[] = {"floor", "holes"};
    uint64_t level = system_level(m->core.system);
    if (p->version.log_format < level)
        return error_set(err, E_CONFLICT,
                         "version %s is not known to read the cluster's log format %" PRIu64
                         ". Install the running version again",
                         p->version.name, level);
    for (size_t i = 0; !p->version.knows_upgrades && i < COUNT_OF(repair_files); i++) {
        mem_auto char *path = mem_printf("%s/%s", m->options.dir, repair_files[i]);
        if (files_exists(path))
            return error_set(err, E_CONFLICT,
                             "version %s would ignore %s, which lists lost log entries. Install "
                             "the running version again",
                             p->version.name, path);
    }
    return 0;
}

static void restart_answer(struct inbox_task *task)
{
    mem_auto struct restart_job *j = container_of(task, struct restart_job, task);
    process_call_finish(j->call);
}

/* The response is queued before the API threads are told to stop, so that the client still receives it. */
static void restart_on_core(struct inbox_task *task)
{
    struct restart_job *j = container_of(task, struct restart_job, task);
    struct process_call *call = j->call;
    const struct endpoints *e = call->host.ctx;
    struct master *m = container_of(e->core, struct master, core);
    bool restarts = !restart_check_data(m, &call->installed, &call->err) && !call->is_dry_run &&
                    !restart_check_quorum(&m->core, &call->err);
    if (restarts) trace_info("core", "restarting as version %s", call->installed.version.name);
    task->run = restart_answer;
    inbox_post(e->home, task);
    if (restarts) master_begin_restart(m);
}

static void restart_start(struct process_call *call)
{
    const struct endpoints *e = call->host.ctx;
    struct restart_job *j = mem_new(struct restart_job);
    *j = (struct restart_job){.task.run = restart_on_core, .call = call};
    inbox_post(e->core->inbox, &j->task);
}

void process_endpoint_serve(struct request *r)
{
    const struct endpoints *e = endpoints_of(r);
    const struct process_host host = {.loop = e->loop,
                                      .name = r->api->options.master,
                                      .is_ready = !atomic_load(&e->gate->not_serving),
                                      .serves_administrator = r->masters && !r->impersonates,
                                      .restart = restart_start,
                                      .ctx = (void *)e};
    process_page_serve(request_lend_exchange(r), str_of(r->plain->path), &host);
}
