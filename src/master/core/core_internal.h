/* The parts of the core, for each other and for the simulation. All on the core's thread, unless a
 * comment says otherwise. */
#ifndef LOGSHIP_MASTER_CORE_CORE_INTERNAL_H
#define LOGSHIP_MASTER_CORE_CORE_INTERNAL_H

#include "actors/system/gate_status.h"
#include "api/server/advice.h"
#include "master/core.h"

/* feed_publisher.c: sends all changes to the edges in batches, and keeps the recent ones. */
struct feed_publisher *feed_publisher_new(struct core *core);
void feed_publisher_add(struct feed_publisher *f, struct feed_listener *l);
bool feed_publisher_is_watched(struct feed_publisher *f); /* at any edge */
void feed_publisher_wake(
    struct feed_publisher *f); /* the edges that got batches without being woken */
/* Drops earlier versions here and at the edges, after old values were erased. */
void feed_publisher_forget(struct feed_publisher *f);
/* The object as that revision left it; borrowed. NULL: the revision is too old. */
struct object *feed_publisher_recent(struct feed_publisher *f, uint64_t revision);

/* late_fold.c: folds committed entries, at once or some together. */
enum { LATE_MS = 10 }; /* the longest that folding, or waking an edge, is put off */
void late_fold_add(struct core *core, uint64_t index, struct str entry);
void late_fold_now(struct core *core); /* before the state is read for a client */
void late_work_add(struct core *core); /* something was put off */
void late_work_turn(struct core *core);

/* core_gate.c: queries from the edges, and the status of this master. */
void core_gate_init(struct core_gate *g, struct core *core);

/* client_command.c: commands of this master's clients, until their outcome is known. */
void client_command_start(struct gate *gate, struct command *c,
                          struct inbox *home); /* any thread */
void client_commands_receive(struct core_gate *g, uint64_t from,
                             struct str bytes);    /* from a peer */
void client_commands_applied(struct core_gate *g); /* after entries were folded */
void client_commands_tick(struct core_gate *g, uint64_t now_ms);

/* remote_command.c: commands that another master sent to this one as the leader. */
void remote_command_receive(struct core *core, uint64_t from, uint64_t sequence, uint64_t term,
                            struct str bytes);
/* The leader was lost before it decided: worth another try. */
bool result_is_undecided(const struct result *r);
/* The outcome was decided without the log: it counts only if this master still led. */
bool result_needs_read_point(const struct command *c, const struct result *r);
bool core_leads_in(struct core *core, uint64_t term);

/* usage_request.c: what nodes use of CPU and memory, which only the leader knows. */
void usage_request_start(struct gate *gate, struct usage_query *q); /* any thread */
void usage_request_receive(struct core *core, uint64_t from, struct str bytes);
void usage_requests_tick(struct core_gate *g, uint64_t now_ms);

/* member_exchange.c: tells the other masters what they should know of this one. */
void member_exchange_tick(struct core *core);
void member_exchange_look(struct core *core); /* who there is: masters may come and go */
void member_exchange_receive(struct core *core, uint64_t from, struct str message);

/* leader_actors.c: starts controllers and scheduler when this master leads, and stops them when it does
 * not any more. */
void leader_actors_turn(struct core *core);

/* leader_record.c: leaves an Event about a change of leader, so that it is in the log. */
void leader_record(struct core *core, uint64_t term);

/* agreement.c: whether this master may serve clients, and lead. */
void agreement_tick(struct core *core);

/* core_clock.c: compares the masters' clocks, and acts on the result. */
void core_clock_tick(struct core *core);

/* certificate_expiry.c: warns before the certificates of this master expire. */
void certificate_expiry_tick(struct core *core);

/* core_metrics.c: what the core counts. */
void core_metrics_tick(struct core *core);
void core_metrics_put(struct gate *gate, struct buf *out);

/* disk_space.c: the room that is left for the log. */
void disk_space_tick(struct core *core);

/* founding_wait.c: a master with an empty directory. */
void founding_wait_tick(struct core *core);

/* keyframe_job.c: writes a keyframe on a bulk thread. Each turn of the core does a part of what only its own thread
 * can do, and returns whether more is left. */
void keyframe_job_start(struct core *core, const struct keyframe_meta *meta);
bool keyframe_job_turn(struct core *core);

/* scrub_job.c: looks for damage in old data on bulk threads. */
struct scrub_job *scrub_job_new(struct core *core);
void scrub_job_tick(struct scrub_job *job);
void scrub_job_report(const struct scrub_job *job, struct gate_scrub *out);

/* erasure_job.c: carries out recorded erasures on this master's files, on a bulk thread. */
struct erasure_job *erasure_job_new(struct core *core);
/* After each entry that was applied. */
void erasure_job_applied(struct erasure_job *job, struct str entry);
void erasure_job_tick(struct erasure_job *job);

/* retention_job.c: --keep-past. The leader decides what is dropped, and every master drops it from its own files. */
struct retention_job *retention_job_new(struct core *core);
void retention_job_tick(struct retention_job *job);
/* The format in which entries are written if all masters know this one. */
uint64_t retention_job_limit_level(const struct retention_job *job, uint64_t known);

/* How this master gets whole data again. The others can replace it only if they are a majority without it. */
static inline struct advice core_advice_for_lost_data(const struct core *core)
{
    enum advice_id replace = core->options.manages_keys ? ADVICE_JOIN_AGAIN : ADVICE_REPLACE_MASTER;
    return (struct advice){.id = core->members.voters > 2 ? replace : ADVICE_RESTORE_BACKUP,
                           .subject = core->options.name};
}

#endif
