/* Creates the components of the core, and connects Raft to the actor system: committed entries and leadership changes
 * flow to the actors, and proposals flow back. */
#include "master/core/core_internal.h"

#include "actors/remote_nodes/node_problems.h"
#include "actors/remote_nodes/remotes.h"
#include "base/activity.h"
#include "base/expensive.h"
#include "base/mem.h"
#include "base/trace.h"
#include "history/replay/replay.h"
#include "master/core/copy_job.h"
#include "master/core/keyframe_files.h"
#include "master/core/member_request.h"
#include "master/core/repair_job.h"
#include "master/queries/history.h"

#include <assert.h>

/* The number of active clients from which a batch is briefly held open for their next commands. With fewer clients, the
 * delay costs more than sharing a log entry saves. */
enum { HOLD_CLIENTS = 8 };
/* A master whose quiet ticks would be further apart is never quiet. The controllers' timers are only as exact as the
 * ticks, and the node controller treats 500 ms without a turn as a pause of the process. */
enum { QUIET_TICK_MAX_MS = 300 };

/* --- State machine callbacks, called by the quorum --- */

static void core_apply(void *ctx, uint64_t index, uint64_t term, struct str payload)
{
    (void)term;
    late_fold_add(ctx, index, payload);
}

static bool core_adopt_folded(struct core *core, const struct keyframe_meta *meta)
{
    struct world *w = core->options.folded;
    if (!w || w->index != meta->index || !digest_equal(&w->digest, &meta->state)) return false;
    core->options.folded = NULL;
    world_adopt(core->world, w);
    return true;
}

static int core_restore(void *ctx, struct keyframe *k, struct error *err)
{
    ACTIVITY("job", "load-keyframe");
    struct core *core = ctx;
    late_fold_all(core);
    assert(!core->late.is_backlog && !core->late.keyframe);
    int rc =
        core_adopt_folded(core, keyframe_meta(k)) ? 0 : replay_load_keyframe(core->world, k, err);
    state_check_folded(&core->state_check, core->world->revision, &core->world->digest);
    if (!rc) sites_folded(core->sites);
    if (!rc) client_commands_applied(&core->gate);
    /* Free all idle replays, because the log that they read may be gone. */
    history_tick(core, UINT64_MAX);
    return rc;
}

static void core_keyframe(void *ctx, const struct keyframe_meta *meta)
{
    late_fold_keyframe(ctx, meta);
}

/* An elected master acts as the leader only while its site is the leading one. */
void core_update_leading(struct core *core)
{
    bool leads = core->elected_term && sites_allow_writes(core->sites) &&
                 !repair_job_delays_writes(core->repair);
    if (leads == system_leads(core->system)) return;
    /* A leader decides commands against its state, which must include every committed entry. */
    assert_expensive(!leads || list_empty(&core->late.entries));
    system_lead(core->system, leads);
    if (leads) leader_record(core, core->elected_term);
}

static void core_lead(void *ctx, bool leads, uint64_t term)
{
    struct core *core = ctx;
    late_fold_now(core);
    trace_info("core",
               leads ? "this master leads in term %llu at revision %llu"
                     : "lost leadership (term %llu, revision %llu)",
               (unsigned long long)term, (unsigned long long)core->world->revision);
    core->elected_term = leads ? term : 0;
    repair_job_elected(core->repair);
    core_update_leading(core);
}

static void core_receive(void *ctx, uint64_t from, struct str bytes)
{
    ACTIVITY("job", "peer-messages");
    struct core *core = ctx;
    late_fold_now(core);
    client_commands_receive(&core->gate, from, bytes);
    usage_request_receive(core, from, bytes);
    if (!member_exchange_receive(core, from, bytes)) core_note_input(core);
    member_request_receive(core, from, bytes);
    election_watch_receive(core, bytes);
    copy_job_receive(core->copies, from, bytes);
    repair_job_receive(core->repair, from, bytes);
    if (core->options.receive) core->options.receive(core, from, bytes);
}

/* --- Proposals from the actor system to the quorum --- */

static void core_proposed(void *arg, int status, uint64_t index)
{
    struct core *core = arg;
    (void)index;
    core->counts.failed_proposals += status != 0;
    system_proposed(core->system, status);
}

struct late_refusal {
    struct inbox_task task;
    struct core *core;
    int status;
};

static void late_refusal_run(struct inbox_task *n)
{
    struct late_refusal *late = container_of(n, struct late_refusal, task);
    system_proposed(late->core->system, late->status);
    mem_free(late);
}

static void core_propose(void *ctx, struct str entry, uint64_t first_revision, int64_t time_ms)
{
    struct core *core = ctx;
    assert_expensive(list_empty(&core->late.entries));
    int rc = quorum_propose(core->quorum, entry, first_revision, time_ms, core_proposed, core);
    if (!rc) return;
    core->counts.failed_proposals++;
    struct late_refusal *late = mem_new(struct late_refusal);
    *late = (struct late_refusal){
        .task.run = late_refusal_run, core, rc == E_TOOBIG ? E_TOOBIG : E_NOTLEADER};
    inbox_post(core->inbox, &late->task);
}

static const char *core_leader_node_address(void *ctx)
{
    struct core *core = ctx;
    uint64_t leader = quorum_status(core->quorum).leader_id;
    if (sites_write_refusal(core->sites)) return sites_leader_node_address(core->sites);
    /* A leader that does not act as one yet must not send nodes back to itself. */
    if (leader == core->options.id && !sites_allow_writes(core->sites)) return NULL;
    const struct member *p = members_get(&core->members, leader);
    if (p && p->peer_status.node_address[0]) return p->peer_status.node_address;
    for (unsigned i = 0; !core->options.joins && i < core->options.server_count; i++)
        if (core->options.servers[i].id == leader) return core->options.node_addresses[i];
    return NULL;
}

static void core_put_branch(void *ctx, struct buf *text)
{
    const struct branch_path path = site_view_path(sites_view(((struct core *)ctx)->sites));
    branch_path_put(&path, text);
}

static void core_beat(void *beats, istr node, uint64_t now_ms)
{
    controllers_node_heartbeat(((struct core *)beats)->controllers, node, now_ms);
}

void core_note_input(struct core *core)
{
    core->jobs_due_ms = 0;
    core->skips_turns = false;
}

static bool core_has_work(struct core *core)
{
    return core->late.is_backlog || system_has_work(core->system) ||
           remotes_have_work(core->remotes);
}

bool core_turn(struct core *core)
{
    ACTIVITY("job", "commands");
    if (core->skips_turns && quorum_is_quiet(core->quorum) && !core_has_work(core) &&
        !core_wake_in_ms(core))
        return false;
    late_work_turn(core);
    if (!core->recovers) sites_turn(core->sites);
    bool stops_actors = !core->options.is_recording && leader_actors_turn(core);
    late_commit_turn(core);
    system_turn(core->system, core_now_ms(core));
    struct system_load load = system_load(core->system);
    bool peer_waits =
        load.awaits_report || (core->answered_peer && system_held_until(core->system));
    core->answered_peer = false;
    quorum_turn_ends(core->quorum,
                     !peer_waits && (load.open_events || load.backlog || load.reports));
    bool more = keyframe_job_turn(core) || stops_actors || core_has_work(core);
    core->skips_turns = !more;
    return more;
}

uint64_t core_wake_in_ms(struct core *core)
{
    const uint64_t times[] = {system_held_until(core->system), core->late.due_ms,
                              sites_due_ms(core->sites)};
    uint64_t due = 0;
    for (size_t i = 0; i < COUNT_OF(times); i++)
        if (times[i] && (!due || times[i] < due)) due = times[i];
    if (!due) return 0;
    uint64_t now = core_now_ms(core);
    return due > now ? due - now : 1;
}

uint64_t core_tick_due_ms(struct core *core)
{
    /* Requests are repeated on ticks, and a changed status is sent on one. */
    if (quorum_is_quiet(core->quorum) &&
        (!list_empty(&core->gate.client_commands) || !list_empty(&core->member_requests) ||
         !members_status_due_ms(&core->members)))
        quorum_end_quiet(core->quorum);
    return quorum_tick_due_ms(core->quorum);
}

bool core_jobs_are_due(struct core *core)
{
    const uint64_t now_ms = core_now_ms(core);
    return !quorum_is_quiet(core->quorum) || now_ms >= core->jobs_due_ms ||
           now_ms >= members_status_due_ms(&core->members);
}

/* Sites measure their lag by the heartbeats, and a problem that has an effect should end as soon as it can. While
 * settings differ, another master may have a shorter election timeout. */
static bool core_needs_every_tick(struct core *core)
{
    return core->rewrites_files || core->keyframe_running || sites_view(core->sites)->origin ||
           core->health_problems.of[HEALTH_SETTINGS].effects ||
           health_effects(&core->health_problems) & ~(unsigned)HEALTH_NOTICE;
}

static void core_run_jobs(struct core *core)
{
    core->jobs_due_ms = core_now_ms(core) + MEMBERS_PERIOD_MS;
    activity_rename("repair");
    repair_job_tick(core->repair);
    copy_job_tick(core->copies);
    activity_rename("health");
    core_metrics_tick(core);
    election_watch_tick(core);
    member_exchange_tick(core);
    member_requests_tick(core);
    if (!core->recovers) founding_wait_tick(core);
    core_clock_tick(core);
    age_job_tick(core->age_job);
    disk_space_tick(core);
    health_work_tick(&core->health_problems, core_now_ms(core),
                     core->host->wall_ms(core->host) / 1000);
    if (!core->recovers) sites_tick(core->sites);
    agreement_tick(core); /* This acts on the health problems that the calls above have set. */
    activity_rename("commands");
    client_commands_tick(&core->gate, core_now_ms(core));
    usage_requests_tick(&core->gate, core_now_ms(core));
    certificate_expiry_tick(core);
    if (core->recovers) return;
    activity_rename("scrub");
    if (scrub_job_tick(core->scrub)) quorum_end_quiet(core->quorum);
    activity_rename("retention");
    retention_job_tick(core->retention);
    activity_rename("erasure");
    erasure_job_tick(core->erasure);
    activity_rename("compression");
    compression_job_tick(core->compression);
    activity_rename("history");
    history_tick(core, core_now_ms(core));
    replayed_states_tick(core, core_now_ms(core));
}

void core_tick(struct core *core, bool runs_jobs)
{
    ACTIVITY("job", "raft");
    core->skips_turns = false;
    quorum_tick(core->quorum);
    late_fold_now(core);
    if (runs_jobs)
        core_run_jobs(core);
    else
        sites_tick(core->sites); /* It would take a second without a tick for a pause. */
    if (core_needs_every_tick(core)) quorum_end_quiet(core->quorum);
}

static void core_open_actors(struct core *core)
{
    core->world = world_new(core->options.cluster);
    list_init(&core->late.entries);
    list_init(&core->idle_replays);
    list_init(&core->waiting_replays);
    list_init(&core->member_requests);
    core->system = system_new(&(struct system_options){
        .world = core->world,
        .host = &core->clock.host,
        .ages = &core->ages,
        .propose = core_propose,
        .ctx = core,
        .token_issuer = core->options.token_issuer,
        .certificate_issuer = core->options.certificate_issuer,
        .api_addresses = core->options.api_addresses,
        .api_count = core->options.api_count,
        .advertised_node = core->options.advertised_node,
        .pod_ranges = core->options.pod_ranges,
        .pod_range_count = core->options.pod_range_count,
        .service_ranges = core->options.service_ranges,
        .service_range_count = core->options.service_range_count,
        .settings = core->options.settings,
        .legacy_behavior = core->options.legacy_behavior,
        .default_class = core->options.default_class,
        .leader_actors = core->options.leader_actors,
        .disabled_plugins = core->options.disabled_plugins,
        .accounts_are_external = core->options.leader_actors != LEADER_ACTORS_ALL ||
                                 !controllers_create_accounts(core->options.controllers),
        .reviewer = core->options.reviewer,
        .rule_filter = &core->rule_filter,
        .api_caller = core->options.api_caller,
        .review_ms = core->options.review_ms,
        .hold_clients = core->options.hold_clients ? core->options.hold_clients : HOLD_CLIENTS,
        .catch_up_objects = core->options.catch_up_objects});
    core->feed_publisher = feed_publisher_new(core);
    core_gate_init(&core->gate, core);
    const struct controller_times times = controller_times_complete(core->options.times);
    core->controllers = controllers_new(core->system, &times, core->options.controllers);
    /* Nodes send four heartbeats per grace period, which matches the defaults of 10 s and 40 s. */
    core->remotes = remotes_new(&(struct remotes_options){.system = core->system,
                                                          .heartbeat_ms = times.node_grace_ms / 4,
                                                          .leader = core_leader_node_address,
                                                          .put_branch = core_put_branch,
                                                          .ctx = core,
                                                          .beat = core_beat,
                                                          .beats = core});
    core->node_problems = node_problems_new(core->world);
}

static struct quorum_options core_quorum_options(const struct core_options *options)
{
    return (struct quorum_options){
        .cluster = options->cluster,
        .id = options->id,
        .servers = options->servers,
        .server_count = options->server_count,
        .joins = options->joins,
        .replace_advice = options->replace_advice,
        .host = options->host,
        .disk = options->disk,
        .net = options->net,
        .fsm = {NULL, core_apply, core_restore, core_keyframe, core_lead, core_receive},
        .heartbeat_ms = options->heartbeat_ms,
        .election_ms = options->election_ms,
        .may_be_quiet = QUIET_HEARTBEATS * options->heartbeat_ms <= QUIET_TICK_MAX_MS,
        .keyframe_bytes = options->keyframe_bytes,
        .keyframe_entries = options->keyframe_entries,
        .trailing_entries = options->trailing_entries,
        .piece_bytes = options->piece_bytes,
        .window_bytes = options->window_bytes,
        .chunk_bytes = options->chunk_bytes,
        .guards_off = options->guards_off,
    };
}

int core_check_start(const struct core_options *options, struct disk *disk, struct error *err)
{
    struct quorum_options quorum = core_quorum_options(options);
    quorum.disk = disk;
    return quorum_check_start(&quorum, err);
}

int core_open(struct core *core, const struct core_options *options, struct error *err)
{
    *core = (struct core){.options = *options,
                          .host = options->host,
                          .inbox = options->inbox,
                          .store = options->disk->store,
                          .follows = options->sites && options->sites->start.file.follows};
    corrected_clock_init(&core->clock, core->host, !(options->guards_off & GUARD_CLOCK));
    core->age_job = age_job_new(core);
    core_open_actors(core);
    core->scrub = scrub_job_new(core);
    core->repair = repair_job_new(core);
    core->copies = copy_job_new(core);
    core->compression = compression_job_new(core);
    core->erasure = erasure_job_new(core);
    core->waits_to_found =
        options->server_count > 1 && !options->joins && !(options->guards_off & GUARD_FOUNDING);
    core->waits_to_join = options->joins;
    struct quorum_options quorum = core_quorum_options(options);
    quorum.is_idle = core->follows;
    quorum.fsm.ctx = core;
    quorum.founds_when_told = core->waits_to_found;
    int rc = quorum_open(&core->quorum, &quorum, err);
    if (rc) return rc;
    quorum_set_verifier(core->quorum, keyframe_files_verify, options->bulk);
    core->options.id = quorum_own_slot(core->quorum);
    state_check_init(&core->state_check);
    members_init(&core->members, core->options.id, options->server_count);
    core->members.own = options->peer_status;
    if (!core->members.own.format) core->members.own.format = LEVEL_NEWEST;
    core->retention = retention_job_new(core);
    core->members.own.erased = store_erased_get(core->store);
    for (enum feature f = 0; f < FEATURE_COUNT; f++)
        core->members.own.announced[f] = feature_table[f].announced != ANNOUNCED_NEVER;
    static const struct site_hooks hooks = {.fold = late_fold_entry,
                                            .fold_deferred = late_fold_now,
                                            .restore = core_restore,
                                            .write_keyframe = keyframe_job_start,
                                            .serve_copy = copy_job_serve_site,
                                            .put_voter_problems = core_gate_put_voter_problems,
                                            .writes_changed = core_update_leading};
    if (options->sites) core->sites = sites_new(core, &hooks);
    return 0;
}

int core_load(struct core *core, struct error *err)
{
    core->recovers = false;
    core->members.own.erased = store_erased_get(core->store);
    sites_prepare_start(core->sites);
    int rc = core->follows ? sites_start(core->sites, err) : quorum_start(core->quorum, err);
    world_free(core->options.folded);
    core->options.folded = NULL;
    late_fold_all(core);
    member_exchange_refresh_members(core);
    return rc;
}

int core_start(struct core *core, struct error *err)
{
    member_exchange_refresh_members(core);
    int rc = repair_job_start(core->repair, err);
    if (!rc && !core->recovers) rc = core_load(core, err);
    /* Decide whether to serve before the first client connects. */
    if (!rc) agreement_tick(core);
    return rc;
}
