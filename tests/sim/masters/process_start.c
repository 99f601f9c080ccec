/* Start, crash and end of a master process. */
#include "disk/medium.h"

#include "base/files.h"
#include "store/store_internal.h"

#include <unistd.h>

/* With a small window, old entries leave memory during a run, and new leaders have to read them from disk. */
static size_t window_of_seed(const struct sim *s)
{
    return sim_seed_hash(s, "window") % 2 ? 32 * 1024 : 0;
}

static int process_open(struct master_process *proc, struct error *err)
{
    struct sim_master *m = proc->m;
    struct sim *s = m->sim;
    struct store_options store = {.dir = m->dir,
                                  .create = true,
                                  .repairs = true,
                                  .no_fork = true,
                                  .ballast_bytes = 64 * 1024,
                                  .segment_bytes = s->segment_bytes,
                                  .second_votes = s->guards_off & 1u << 4};
    int rc = store_open(&proc->store, &store, err);
    if (rc) return rc;
    sim_committer_init(&proc->committer, proc);
    net_init(proc);
    struct core_options core = {.name = m->name,
                                .cluster = "11111111-2222-4333-8444-555555555555",
                                .id = m->id,
                                .servers = m->added ? &m->own_server : s->servers,
                                .server_count = m->added ? 1 : s->founders,
                                .joins = m->added,
                                .node_addresses = s->node_addresses,
                                .host = &proc->host,
                                .inbox = &proc->inbox,
                                .disk = &proc->committer.disk,
                                .net = &proc->net,
                                .bulk = &proc->bulk,
                                .heartbeat_ms = s->heartbeat_ms,
                                .election_ms = s->election_ms,
                                .keyframe_entries = s->keyframe_entries,
                                .catch_up_objects = 3, /* so that much happens before it is over */
                                .image_objects = 5,
                                .trailing_entries = s->trailing_entries,
                                .piece_bytes = s->piece_bytes,
                                .window_bytes = s->window_bytes || s->scenario ? s->window_bytes
                                                                               : window_of_seed(s),
                                .chunk_bytes = s->chunk_bytes,
                                .scrub_bytes_s = s->scrub_bytes_s,
                                .scrub_round_ms = s->scrub_round_ms,
                                .compression_limits = s->compression_limits,
                                /* Every fourth start turns compression off. */
                                .expands_history = proc->incarnation % 4 == 3,
                                .reviewer = sim_reviewer(proc),
                                .review_ms = 10000,
                                .hold_clients = 2, /* there are few */
                                .keep_past = s->keep_past,
                                .saves_ages = s->clocks_jump,
                                /* Else clients/job_client.c is the controller of Jobs. */
                                .controllers = s->workloads ? "*" : "*,-job",
                                .guards_off = s->guards_off};
    odd_master_options(proc, &core);
    if (s->sites) rc = site_process_configure(proc, &core, err);
    if (!rc) rc = core_open(&proc->core, &core, err);
    if (rc) return rc;
    /* Every fourth start creates no write-ahead log, as before an upgrade is confirmed. */
    if (proc->incarnation % 4 != 2) store_use_wal(proc->store);
    if (s->sites)
        site_process_opened(proc);
    else
        truth_subscribe(proc);
    return core_start(&proc->core, err);
}

/* A master may fail to start because its disk is full or fails (it is started again), or because
 * its data was damaged (it stays stopped). Anything else is a defect. */
static void start_failed(struct sim_master *m, int rc, const struct error *err)
{
    struct sim *s = m->sim;
    bool passing = (rc == E_IO && disk_may_fail(m)) ||
                   (rc == E_FULL && m->medium->free_bytes < MEDIUM_FREE_BYTES / 2);
    sim_log(s, "%s cannot start: %s", m->name, err->text);
    if (!passing && !m->tainted) sim_fail(s, "%s cannot start: %s", m->name, err->text);
    master_crash(m, "it could not start");
    if (passing)
        master_start_later(m, 1 * US);
    else
        m->excluded = true;
}

void master_start(struct sim_master *m)
{
    struct sim *s = m->sim;
    if (m->process || m->excluded || m->absent) return;
    struct master_process *proc = process_new(m);
    sim_log(s, "%s starts (incarnation %llu)", m->name, (unsigned long long)m->incarnations);
    m->process = s->running = proc;
    struct error err = {0};
    int rc = process_open(proc, &err);
    if (rc) {
        start_failed(m, rc, &err);
        return;
    }
    process_started(proc);
    if (s->sites) return site_process_started(proc);
    kubelet_edge_init(proc);
    feed_check_start(proc);
    api_server_open(proc);
    net_process_started(m);
    process_wake(proc);
}

static void master_start_due(void *arg)
{
    struct sim_master *m = arg;
    if (m->restart_at <= m->sim->now_us) master_start(m);
}

void master_start_later(struct sim_master *m, uint64_t us)
{
    m->restart_at = m->sim->now_us + us;
    sim_after(m->sim, NULL, us, master_start_due, m);
}

static void process_count_marks(struct sim *s, struct master_process *proc)
{
    const char *const *names;
    const uint64_t *counts;
    unsigned n = quorum_marks(proc->core.quorum, &names, &counts);
    for (unsigned i = 0; i < n && i < SIM_MARKS_MAX; i++) s->marks[i] += counts[i];
}

void process_record_end(struct master_process *proc)
{
    if (!proc->core.quorum) return;
    process_count_marks(proc->m->sim, proc);
    raft_check_process_ended(proc);
}

/* The process stopped itself in the middle of an event, so its store cannot be closed in order.
 * Releases what it holds in this process. */
static void process_abandon_store(struct master_process *proc)
{
    if (!proc->store) return;
    list_remove(&proc->store->link);
    if (proc->store->lock_fd >= 0) close(proc->store->lock_fd);
    mem_auto char *command = mem_printf("%s/log", proc->m->dir);
    store_remove_leftovers(command, "-lock", NULL);
}

void process_end(struct sim_master *m, bool abandoned)
{
    struct sim *s = m->sim;
    struct master_process *proc = m->process;
    s->counts.crashes++;
    process_record_end(proc);
    proc->dead = true;
    m->makes_other_state = false;
    m->process = NULL;
    if (s->crash_pending == m) s->crash_pending = NULL;
    clients_disconnect(s, proc);
    api_server_process_ended(proc);
    kubelets_disconnect(s, proc);
    net_process_ended(m);
    if (abandoned)
        process_abandon_store(proc);
    else
        store_close(proc->store);
    file_calls_close_all(m->medium);
    medium_crash(m->medium, !abandoned && !s->faults_over && random_chance(s, s->power_loss));
}

void master_crash(struct sim_master *m, const char *why)
{
    if (!m->process) return;
    sim_log(m->sim, "%s crashes: %s", m->name, why);
    process_end(m, false);
}

void master_exited(struct sim *s)
{
    struct sim_master *m = s->running->m;
    bool by_disk = disk_may_fail(m);
    process_end(m, true);
    master_start_later(m, by_disk ? 1 * US : 20 * MS);
}

void master_crash_now(struct sim *s)
{
    struct sim_master *m = s->crash_pending;
    s->crash_pending = NULL;
    master_crash(m, "in the middle of its work");
    master_start_later(m, random_between(s, 1 * MS, 5 * US));
}
