/* Reports the program that is installed for the agent, and restarts the agent with it on request. */
#include "node/agent/agent_pages.h"
#include "node/agent/agent_periodic.h"

#include "base/trace.h"
#include "node/server/process_page.h"

#include <stdio.h>

struct program_job {
    uv_work_t work;
    struct agent *agent;
    struct installed_program installed;
};

static void program_job_run(uv_work_t *work)
{
    installed_program_find(&container_of(work, struct program_job, work)->installed);
}

static void program_job_done(uv_work_t *work, int canceled)
{
    mem_auto struct program_job *j = container_of(work, struct program_job, work);
    struct agent *a = j->agent;
    const char *name = installed_program_name(&j->installed);
    a->jobs--;
    a->examines_program = false;
    if (strcmp(name, own_version().name) == 0) name = "";
    if (canceled || a->stopping || strcmp(name, a->info.installed) == 0) return;
    snprintf(a->info.installed, sizeof a->info.installed, "%s", name);
    agent_send_node_status_unchanged(a);
}

void agent_watch_program(struct agent *a)
{
    if (a->examines_program || !installed_program_has_changed(&a->program_seen)) return;
    struct program_job *j = mem_new(struct program_job);
    j->agent = a;
    a->examines_program = true;
    a->jobs++;
    uv_queue_work(&a->loop, &j->work, program_job_run, program_job_done);
}

/* The server still sends a finished response when it stops. */
static void agent_restart(struct process_call *call)
{
    struct agent *a = call->host.ctx;
    if (a->stopping || a->shutdown.stage != SHUTDOWN_NONE)
        error_set(&call->err, E_BUSY, "the agent is stopping");
    bool restarts = !call->err.code && !call->is_dry_run;
    if (restarts)
        trace_info("node", "%s is restarting as version %s; its containers keep running",
                   a->options.name, call->installed.version.name);
    process_call_finish(call);
    if (!restarts) return;
    a->restarts = true;
    agent_stop(a);
}

void agent_describe_process(void *agent, struct process_host *out)
{
    struct agent *a = agent;
    *out = (struct process_host){.loop = &a->loop,
                                 .name = a->options.name,
                                 .is_ready =
                                     a->link.welcomed && a->synced == a->sync && !a->info.not_ready,
                                 .reads_journal = own_process_is_supervised(),
                                 .restart = agent_restart,
                                 .ctx = a};
}
