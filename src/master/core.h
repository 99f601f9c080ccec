/* The deterministic core of a master: quorum, world, actors, controllers, scheduler, remote nodes,
 * and the gate through which other threads reach them.
 *
 * It has no loop, thread, socket or file of its own. process/master.c runs it in a master,
 * tests/sim in virtual time. Whoever runs it passes frames and connection states to core->quorum,
 * drains the inbox that it was given, calls core_tick at every heartbeat and core_turn after
 * anything happened. Time and randomness come from `host`, frames go out through `net`, writes
 * through `disk`, long work through `bulk`. Edge threads use only core->gate.gate and
 * core->remotes. */
#ifndef LOGSHIP_MASTER_CORE_H
#define LOGSHIP_MASTER_CORE_H

#include "actors/admission/rule_index.h"
#include "actors/controllers/controllers.h"
#include "actors/scheduler/ranking/scoring_strategy.h"
#include "actors/system/gate.h"
#include "master/members/corrected_clock.h"
#include "master/members/disk_check.h"
#include "master/members/health.h"
#include "master/members/key_check.h"
#include "master/members/lag_check.h"
#include "master/members/state_check.h"
#include "proto/scalar/address.h"
#include "raft/quorum.h"

struct core;
struct erasure_job;
struct feed_publisher;
struct node_problems;
struct remotes;
struct retention_job;
struct scheduler;
struct scrub_job;

/* Long work off the core's thread: `work` runs on any thread, then `done` on the core's (E_CLOSED:
 * `work` never ran). The sender owns the job. */
struct bulk_job {
    void (*work)(struct bulk_job *job);
    void (*done)(struct bulk_job *job, int status);
};
struct bulk {
    void (*submit)(struct bulk *b, struct bulk_job *job);
};

/* The gate of a core, and the commands that are on their way (core/core_internal.h). */
struct core_gate {
    struct gate gate;
    struct core *core;
    struct list client_commands; /* from this master's clients, without an outcome yet */
    struct list awaiting_apply;  /* with an outcome that this master has not applied yet */
    struct map by_sequence;      /* both, by the sequence number that the leader's answer has */
    uint64_t next_sequence;
    struct map remote_commands; /* from other masters, by request: running, or refused this term */
    struct list remote_refused;
    unsigned remote_refused_count;
    struct list usage_requests; /* that the leader has not answered yet */
};

struct core_options {
    const char *name;     /* "m1" */
    const char *cluster;  /* uuid */
    const char *data_dir; /* for messages; NULL in the simulation */
    bool
        manages_keys; /* the cluster was set up by `logship init`, which has its own commands for repairs */
    uint64_t
        id; /* of the master; in an open core the number of its member slot, used among peers */
    const struct quorum_server *servers;
    unsigned server_count;
    bool joins;                        /* see quorum.h */
    const char *const *node_addresses; /* for redirecting nodes, in the order of servers */
    const char *const *api_addresses;  /* of the masters, for the Endpoints of the API */
    unsigned api_count;
    const char *advertised_node; /* see system.h */
    struct host *host;
    const struct token_issuer *token_issuer; /* for service accounts; NULL: there are no tokens */
    const struct certificate_issuer *certificate_issuer; /* NULL: certificates are not signed */
    struct api_caller *api_caller;     /* calls aggregated APIs; NULL: there are none */
    struct reviewer *reviewer;         /* asks admission webhooks; NULL: none are asked */
    unsigned review_ms;                /* see system.h */
    const struct ip_range *pod_ranges; /* from which nodes get theirs: see system.h */
    unsigned pod_range_count;
    const struct ip_range *service_ranges; /* likewise */
    unsigned service_range_count;
    const char *legacy_behavior; /* see system.h */
    bool default_class;          /* make the storage class local-path */
    /* What the other masters learn of this one: build and fingerprints. The core fills in
     * the rest. */
    struct peer_status peer_status;
    /* Can this master decrypt the Secret? NULL: keys are not compared. */
    bool (*opens_secret)(void *ctx, struct object *secret);
    void *opens_ctx;
    uint64_t sealed_since; /* earlier states may have Secrets whose key was retired */
    struct inbox *inbox;   /* of the core's thread, which drains it */
    struct disk *disk;
    struct quorum_net *net;
    struct bulk *bulk;
    /* From here on 0 means the default. */
    unsigned heartbeat_ms, election_ms;
    uint64_t keyframe_entries, keyframe_bytes;
    struct controller_times times;
    const char *controllers; /* which run: see controllers_new */
    enum scoring_strategy scoring_strategy;
    const char *keep_past;     /* see retention/policy.h; NULL: all of it */
    struct world *folded;      /* from keyframe_catch_up, or NULL; core_start takes it */
    uint32_t catch_up_pods;    /* see system.h */
    unsigned hold_clients;     /* likewise */
    uint32_t image_objects;    /* of a keyframe that are taken in a turn */
    uint64_t trailing_entries; /* this and the next line: see quorum.h */
    size_t piece_bytes, window_bytes, chunk_bytes;
    uint64_t scrub_bytes_s;  /* speed of scrubbing; 0: no scrubbing */
    unsigned scrub_round_ms; /* pause between two rounds of scrubbing; 0: five minutes */
    uint32_t guards_off;     /* simulation only */
};

/* Bits of guards_off beside those of the quorum. */
enum {
    GUARD_FOUNDING = 1 << 8,
    GUARD_CLOCK = 1 << 9,
    GUARD_KEYS = 1 << 10,
    GUARD_STATES = 1 << 11,
    GUARD_FORMATS = 1 << 12,
    GUARD_LATE_FOLD = 1 << 21,
};

/* For metrics (core/core_metrics.c). */
struct core_counts {
    uint64_t leader; /* as it was seen last; 0: none yet */
    uint64_t leader_changes, failed_proposals;
};

/* Committed entries that are not folded yet (core/late_fold.c). */
struct late_work {
    struct list entries;
    size_t bytes;
    uint64_t due_ms; /* 0: nothing was put off */
};

struct core {
    struct core_options options;
    struct host *host;
    struct inbox *inbox;
    struct store *store; /* the disk's */
    struct quorum *quorum;
    struct world *world;
    struct system *system;
    struct core_gate gate;
    struct rule_filter rule_filter;
    struct members members;       /* what this master knows of the others */
    struct corrected_clock clock; /* by which the state goes */
    struct health_problems health_problems;
    struct core_counts counts;
    struct disk_check disk_check;
    struct lag_check lag_check;
    uint64_t files_seen_ms; /* when its files were in their place last */
    struct key_check seal_check, account_check;
    struct state_check state_check;
    struct feed_publisher *feed_publisher;
    struct late_work late;
    bool answered_peer; /* in this turn: its client waits until it learns of the commit */
    struct controllers *controllers;
    bool has_leader_actors; /* controllers and scheduler run, unless left to others */
    struct scheduler *scheduler;
    struct remotes *remotes;
    struct node_problems *node_problems;
    struct scrub_job *scrub;
    struct erasure_job *erasure;
    struct retention_job *retention;
    bool rewrites_files; /* one of these two does, or the making of room */
    struct list
        idle_replays; /* master/queries/history_query.c: for clients that may ask for more */
    struct list waiting_replays;
    unsigned idle_replay_count, running_replay_count;
    struct list member_requests; /* core/member_request.h */
    struct recorder *recorder;   /* of changes of leader */
    struct replayed_states
        *replayed_states;          /* master/queries/replayed_states.c: moments that clients read */
    struct keyframe_job *keyframe; /* or NULL */
    bool keyframe_running, stopping;
    bool waits_to_found; /* its log was blank when it was looked at last */
    bool waits_to_join;  /* likewise, and it belongs to a cluster that exists */
    uint64_t waits_since_ms;
};

/* Creates all parts in place. What the options point to must outlive the core. There is no close: a
 * core ends with its process. */
int core_open(struct core *core, const struct core_options *options, struct error *err);
int core_start(struct core *core, struct error *err); /* loads the log and joins the quorum */
bool core_turn(struct core *core);                    /* true: call it again soon */
void core_tick(struct core *core);                    /* every heartbeat_ms */

/* The next turn is due after so many milliseconds, also if nothing happens; 0: there is no such time. */
uint64_t core_wake_in_ms(struct core *core);

/* "m2": the master in this member slot; "" for slot 0. Valid until the next call. */
const char *core_member_name(struct core *core, uint64_t slot);

static inline uint64_t core_now_ms(struct core *core)
{
    return core->host->monotonic_ms(core->host);
}

#endif
