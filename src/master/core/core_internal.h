/* The functions that the components of the core export to each other and to the simulation. All of them run on the core
 * thread unless their comment says otherwise. */
#pragma once

#include "actors/system/gate_status.h"
#include "api/server/advice.h"
#include "master/core.h"
#include "master/sites/sites.h"

/* The feed publisher (feed_publisher.c) sends all committed changes to the edge threads in batches, and caches the most
 * recent ones. */
struct feed_publisher *feed_publisher_new(struct core *core);
void feed_publisher_add(struct feed_publisher *f, struct feed_listener *l);
/* Returns whether any edge has a client that is watching. */
bool feed_publisher_is_watched(struct feed_publisher *f);
bool feed_publisher_has_lease_watch(struct feed_publisher *f);
/* Wakes the edges if changes to Leases have been waiting for them for a while. */
void feed_publisher_turn(struct feed_publisher *f);
/* Wakes the edges, which may have been sent batches without being woken. */
void feed_publisher_wake(struct feed_publisher *f);
/* Drops the cached earlier versions of objects, both here and on the edges. Call it after old values have been
 * erased. */
void feed_publisher_forget(struct feed_publisher *f);
/* Returns a borrowed pointer to the object as the event at `revision` left it, or NULL if that revision is no longer
 * cached. */
struct object *feed_publisher_recent(struct feed_publisher *f, uint64_t revision);

/* The longest time for which folding an entry or waking an edge is deferred. */
enum { LATE_MS = 10 };
/* Folds a committed entry, either immediately or together with others after a short delay (late_fold.c). */
void late_fold_add(struct core *core, uint64_t index, struct str entry);
/* Folds a committed entry immediately. No entry may be deferred. */
void late_fold_entry(struct core *core, uint64_t index, struct str entry);
/* Folds the deferred entries that the quorum counts as applied. Call it before reading the state for a client. */
void late_fold_now(struct core *core);
/* Folds all deferred entries, even a backlog. */
void late_fold_all(struct core *core);
/* Starts the keyframe that the quorum has requested, as soon as its entries are folded. */
void late_fold_keyframe(struct core *core, const struct keyframe_meta *meta);
/* Records that work was deferred, so that late_work_turn does it after at most LATE_MS. */
void late_work_add(struct core *core);
void late_work_turn(struct core *core);
/* Settles which followers may hear of commits late (late_commit.c). Call it before quorum_turn_ends. */
void late_commit_turn(struct core *core);

/* Initializes the gate (core_gate.c), which handles queries from the edges and reports this master's status. */
void core_gate_init(struct core_gate *g, struct core *core);
/* Appends the problems of all voters and of their floating address, one per line. */
void core_gate_put_voter_problems(struct core *core, struct buf *lines);

/* Submits a command from one of this master's clients, and tracks it until its result is known (client_command.c).
 * Any thread may call it. The command's done() callback runs on the thread that owns the inbox `home`. */
void client_command_start(struct gate *gate, struct command *c, struct inbox *home);
/* Handles a message from another master if it is a forwarded command or a response to one. */
void client_commands_receive(struct core_gate *g, uint64_t from, struct str bytes);
/* Completes the commands whose results this master has applied. Call it after folding entries. */
void client_commands_applied(struct core_gate *g);
/* Returns the revision at which the oldest unanswered command began, or the current one if there is none. */
uint64_t client_commands_oldest_revision(struct core_gate *g);
void client_commands_tick(struct core_gate *g, uint64_t now_ms);

/* Handles a command that another master has forwarded to this one as the leader (remote_command.c). */
void remote_command_receive(struct core *core, uint64_t from, uint64_t sequence, uint64_t term,
                            struct str bytes);
/* Does the same for a command that was sent as a delta (command_delta.h). */
void remote_command_receive_delta(struct core *core, uint64_t from, uint64_t sequence,
                                  uint64_t term, struct str bytes);
/* Returns whether the leader was lost before it had decided the command, so that the command should be retried. */
bool result_is_undecided(const struct result *r);
/* Returns whether the result was decided without writing to the log. Such a result is valid only after a linearizable
 * read has confirmed that this master was still the leader. */
MUST_CHECK bool result_needs_read_point(const struct command *c, const struct result *r);
bool core_leads_in(struct core *core, uint64_t term);

/* Starts a query for the CPU and memory usage of nodes, which only the leader knows (usage_request.c).
 * Any thread may call it. */
void usage_request_start(struct gate *gate, struct usage_query *q);
void usage_request_receive(struct core *core, uint64_t from, struct str bytes);
void usage_requests_tick(struct core_gate *g, uint64_t now_ms);

/* Sends this master's peer status to the other masters when it is due (member_exchange.c). */
void member_exchange_tick(struct core *core);
/* Updates core->members from the quorum, because masters may have been added or removed. */
void member_exchange_refresh_members(struct core *core);
/* Returns whether the message is a peer status that was sent only because its period had passed. */
bool member_exchange_receive(struct core *core, uint64_t from, struct str message);

/* Starts the controllers and the scheduler when this master becomes the leader, and stops them when it loses leadership
 * (leader_actors.c). Returns whether it needs another turn. */
bool leader_actors_turn(struct core *core);

/* Records a Kubernetes Event about this master's election, so that leader changes appear in the log
 * (leader_record.c). */
void leader_record(struct core *core, uint64_t term);

/* Records the causes of elections (election_watch.c). */
void election_watch_tick(struct core *core);
void election_watch_receive(struct core *core, struct str message);

/* Compares this master's keys and state with those of the others, updates the set of features that all masters support,
 * and decides whether this master may serve clients and lead (agreement.c). */
void agreement_tick(struct core *core);

/* Compares the masters' clocks, and corrects and reports any skew (core_clock.c). */
void core_clock_tick(struct core *core);

/* Creates the job that maintains core->ages, and reports when deletion waits because of the clock (age_job.c). */
struct age_job *age_job_new(struct core *core);
void age_job_tick(struct age_job *job);

/* Warns before this master's certificates expire (certificate_expiry.c). */
void certificate_expiry_tick(struct core *core);

/* Counts leader changes for the core's Prometheus metrics (core_metrics.c). */
void core_metrics_tick(struct core *core);
void core_metrics_put(struct gate *gate, struct buf *out);

/* Monitors the disk that holds the log, and restricts writes when it is nearly full (disk_space.c). */
void disk_space_tick(struct core *core);

/* Keeps a master with an empty data directory waiting until it may found a cluster or has received the cluster's data
 * (founding_wait.c). */
void founding_wait_tick(struct core *core);

/* Starts writing a keyframe on a bulk thread (keyframe_job.c). Part of the work must run on the core thread: each call
 * of keyframe_job_turn does a bounded amount of it, and returns whether more is left. */
void keyframe_job_start(struct core *core, const struct keyframe_meta *meta);
bool keyframe_job_turn(struct core *core);

/* Creates the job that checks old data for damage on bulk threads (scrub_job.c). */
struct scrub_job *scrub_job_new(struct core *core);
void scrub_job_free(struct scrub_job *job); /* No step may be running. */
bool scrub_job_tick(struct scrub_job *job); /* Returns whether it has started a step. */
void scrub_job_report(const struct scrub_job *job, struct gate_scrub *out);

/* Starts or stops acting as the leader, after one of the conditions for that has changed (core.c). */
void core_update_leading(struct core *core);
/* Loads the log and joins the quorum, or starts copying from the leading site (core.c). */
MUST_CHECK int core_load(struct core *core, struct error *err);

/* Creates the job that compresses this master's history on a bulk thread (compression_job.c). */
struct compression_job *compression_job_new(struct core *core);
void compression_job_tick(struct compression_job *job);
struct gate_history compression_job_report(const struct compression_job *job);

/* Creates the job that applies committed erasures to this master's files on a bulk thread (erasure_job.c). */
struct erasure_job *erasure_job_new(struct core *core);
/* Checks whether `entry` records an erasure, and if so evicts the affected entries from Raft's memory. Call it after
 * each applied entry. */
void erasure_job_applied(struct erasure_job *job, struct str entry);
void erasure_job_tick(struct erasure_job *job);

/* Creates the job that enforces --keep-past (retention_job.c). The leader decides which history is dropped, and every
 * master then drops it from its own files. */
struct retention_job *retention_job_new(struct core *core);
void retention_job_tick(struct retention_job *job);
/* What the leader's last plan has found (enum drop_delay). */
struct retention_wait {
    int64_t age_ms; /* The age after which history goes, or 0 if the policy has none. */
    bool is_overdue, is_in_future;
};
struct retention_wait retention_job_wait(const struct retention_job *job);
/* Returns the cluster level at which entries are written, given that all masters support the level `known`. The level
 * that introduces history drops is used only if --keep-past is set. */
uint64_t retention_job_limit_level(const struct retention_job *job, uint64_t known);
/* Makes the job apply the last drop again, because a repair may have brought back what it removes. */
void retention_job_repeat_drop(struct retention_job *job);
/* Returns whether this master has applied neither the drop with this revision nor a later one to its files. */
bool retention_job_is_behind(const struct retention_job *job, uint64_t drop);
bool retention_job_lacks_room(const struct retention_job *job);

/* Returns the advice on how this master can get intact data again. The other masters can replace it only if they form a
 * majority without it; otherwise a backup must be restored. */
static inline struct advice core_advice_for_lost_data(const struct core *core)
{
    if (core->follows) return (struct advice){.id = ADVICE_FOLLOW_AGAIN};
    static const struct advice promote = {.id = ADVICE_PROMOTE_OTHER};
    if (core->members.voters <= 2 && sites_view(core->sites)->origin)
        return (struct advice){.id = ADVICE_RESTORE_BACKUP, .then = &promote};
    if (core->members.voters <= 2) return (struct advice){.id = ADVICE_RESTORE_BACKUP};
    return advice_to_replace(core->options.name, core->options.manages_keys);
}
