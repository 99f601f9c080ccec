/* The actor system turns commands into log entries on the leader.
 *
 *     system_send -> mailbox -> decision -> batch -> proposed entry -> committed and folded -> answer
 *
 * A command waits in its actor's mailbox while that actor has uncommitted events. Only one entry is in flight at a
 * time, and everything that is decided in the meantime accumulates in the next batch (group commit). After an entry
 * that served many clients, the next batch waits up to SYSTEM_HOLD_MS for their next requests. Pod status updates get
 * the space that other commands leave in a batch, or a quarter of the batch if that is more.
 *
 * The queues are bounded. At most mailbox_max commands wait for one actor, and at most backlog_max wait for space in a
 * batch; further commands are rejected with 429. The system runs only on the core thread, and gets time and randomness
 * from the host. */
#pragma once

#include "actors/admission/role_journal.h"
#include "actors/objects/command/command.h"
#include "actors/objects/volumes/claim_users.h"
#include "actors/remote_nodes/usage/usage_table.h"
#include "base/host.h"
#include "base/work.h"
#include "proto/scalar/address.h"

struct api_caller;
struct live_settings;
struct review;
struct review_ticket;
struct reviewer;
struct rule_filter;
struct system;

/* What all subscribers together may use in one turn. A client's write waits for two or three turns of a busy leader. */
enum { SYSTEM_TURN_COST = 10 * WORK_PER_MS };
enum { SYSTEM_HOLD_MS = 2 };
/* Clients write steadily once SYSTEM_STEADY_ENTRIES of their entries have followed each other within SYSTEM_STEADY_MS,
 * as when kubectl creates the objects of a long manifest one by one. The controllers' writes then wait up to that long
 * for the next client write and share its entry, which saves most of the disk syncs. A client's write ends the wait. */
enum { SYSTEM_STEADY_ENTRIES = 8, SYSTEM_STEADY_MS = 20 };
/* After an entry that has given a pod to a node in a quiet cluster, Events and interim statuses (interim_status.h) wait
 * up to this long. Otherwise the node's first report would wait behind their entry. Any other write ends the wait. */
enum { SYSTEM_REPORT_MS = 20 };
/* If controllers create more pods than this in one turn, all go through the scheduler's queue. */
enum { SYSTEM_PLACED_PODS_MAX = 32 };

/* Which actors a leader runs. */
enum leader_actors {
    LEADER_ACTORS_ALL, /* The scheduler and the controllers, as `--controllers` selects them. */
    /* Only the controllers whose work kube-apiserver does itself, such as establishing CRDs. */
    LEADER_ACTORS_API_SERVER,
    LEADER_ACTORS_NONE, /* Not even the default namespaces and roles are created. */
};

struct age_record;

struct system_options {
    struct world *world;
    struct host *host;
    /* Tells the controllers how old things are at least. If it is NULL, they believe the wall clock. */
    const struct age_record *ages;
    /* Proposes an entry to Raft, copying its bytes. The outcome is reported through system_proposed, but never before
     * this callback returns. */
    void (*propose)(void *ctx, struct str entry, uint64_t first_revision, int64_t time_ms);
    void *ctx;
    /* Issues service account tokens. It is NULL if the cluster has no such tokens. */
    const struct token_issuer *token_issuer;
    /* Signs certificates. It is NULL if the masters do not sign any. */
    const struct certificate_issuer *certificate_issuer;
    /* The API addresses of all masters, through which pods reach the API server. The list may be empty. */
    const char *const *api_addresses;
    unsigned api_count;
    /* If the masters listen on loopback, this names the node through whose address pods reach them. It may be NULL. */
    const char *advertised_node;
    /* The ranges from which nodes are allocated their pod CIDRs, one per IP family. */
    const struct ip_range *pod_ranges;
    unsigned pod_range_count; /* If this is 0, node_ranges_default is used. */
    /* The ranges from which Service addresses are allocated, one per IP family. */
    const struct ip_range *service_ranges;
    unsigned service_range_count; /* If this is 0, service_range_default is used. */
    /* The master's settings (proto/settings/setting.h), or NULL for the defaults. */
    const struct live_settings *settings;
    bool default_class; /* Whether to create the StorageClass local-path. */
    enum leader_actors leader_actors;
    unsigned disabled_plugins; /* The admission plugins that do not run, as a bit mask. */
    /* No controller in this cluster creates the default ServiceAccounts. */
    bool accounts_are_external;
    /* The legacy behavior setting to record in a cluster that has none yet, or NULL. */
    const char *legacy_behavior;
    struct reviewer *reviewer; /* Calls admission webhooks. If it is NULL, none are called. */
    /* A filter of the admission rules that the system keeps up to date for other threads, or NULL. */
    struct rule_filter *rule_filter;
    /* Calls aggregated API servers. It is NULL if aggregated APIs are not supported. */
    struct api_caller *api_caller;
    unsigned review_ms;    /* The time limit for one admission review. 0 means 60,000. */
    uint32_t reviews_max;  /* The maximum number of concurrent reviews. 0 means 4,096. */
    size_t batch_bytes;    /* The size at which a batch is full. 0 means 1 MiB. */
    uint32_t batch_events; /* The number of events at which a batch is full. 0 means 2,048. */
    /* The next batch waits for further requests if at least this many clients are active. 0 means that it never
     * waits. */
    unsigned hold_clients;
    /* Tests set how many existing objects a subscriber receives in one turn. If this is 0, their cost decides. */
    uint32_t catch_up_objects;
    /* The maximum number of commands that wait for one actor. 0 means 1,024. */
    uint32_t mailbox_max;
    /* The maximum number of commands in each queue for the next batch. 0 means 262,144. */
    uint32_t backlog_max;
};

struct system *system_new(const struct system_options *options);
void system_free(struct system *s);
struct world *system_world(struct system *s);
struct host *system_host(struct system *s);
/* Returns the issuer of service account tokens, or NULL if the cluster has no such tokens. */
const struct token_issuer *system_token_issuer(const struct system *s);
const struct system_options *system_get_options(const struct system *s);
bool system_leads(const struct system *s);
/* Returns whether this master is not the leader and has answered every command. */
bool system_is_idle(const struct system *s);
/* Returns the CPU and memory usage that nodes have reported since this master became the leader. */
struct usage_table *system_usage(struct system *s);
const struct claim_users *system_claim_users(const struct system *s);

/* Says whether a network plugin gives pods their addresses, which then need not be in the ranges of their nodes. */
void system_set_network_plugin(struct system *s, bool has_plugin);

/* Submits a command and takes ownership of it. Its `done` callback runs on this thread; for most rejections, it runs
 * before system_send returns. A master that is not the leader rejects the command with 503, unless it is a dry run. */
void system_send(struct system *s, struct command *c);
/* Events that no actor decides, because they have already happened in a recorded cluster. */
struct system_import {
    int64_t time_ms; /* The time of the entry, unless the previous entry has a later one. */
    /* Adds transactions to the empty entry, whose first event gets the revision after the world's. */
    void (*write)(struct system_import *i, struct world *w, struct entry_writer *entry);
    void (*done)(struct system_import *i, int status);
};
/* Proposes an entry with the imported events. Unless it returns 0, no callback is called. Returns E_BUSY if this master
 * does not lead yet or has other uncommitted events, and E_FULL if its disk is nearly full. */
MUST_CHECK int system_import(struct system *s, struct system_import *i);
/* The scheduler's hook (world.placer) for binding a pod to a node in the same event that creates the pod. */
struct pod_placer {
    /* Sets the node, status and placed_by fields of the event, or leaves the event unchanged if it does not place the
     * pod. */
    void (*place)(struct pod_placer *p, struct command *c, struct event *created, int64_t time_ms);
    /* Called with the command's result if the pod was placed. */
    void (*answered)(struct pod_placer *p, struct command *c, const struct result *r);
};
/* A hook (world.refusal_watcher) that is notified when admission rejects one of the cluster's internal writes. */
struct refusal_watcher {
    void (*refused)(struct refusal_watcher *w, const struct command *c, const struct result *r);
};
/* Starts an admission review of a client's request, on any master. Returns true if the review has started, in which
 * case the ticket receives the result later. Returns false if no rule matches or the request was rejected immediately;
 * the caller then still owns the review. */
bool system_review(struct system *s, struct review *r, struct review_ticket *t);
/* Returns the changes that bring the reviewer's table of RBAC roles up to date from revision `known`. */
struct role_update system_role_update(struct system *s, uint64_t known);
/* Delivers a review that the reviewer has completed or given up on, and takes ownership of it. */
void system_reviewed(struct system *s, struct review *r);
/* How much free space the masters' disks have. Creations and updates that the current level does not permit are
 * rejected with 507. */
enum system_space {
    SYSTEM_SPACE_ENOUGH,
    /* Creations and updates are permitted only for the cluster's internal writes (such as Service endpoints, but not
     * Events), for Lease renewals and join tokens, and for objects that are being deleted, because their finalizers
     * must be removable. */
    SYSTEM_SPACE_LOW,
    /* No creations are permitted, and updates only of objects that are being deleted. Deletions, bindings and status
     * updates still succeed. */
    SYSTEM_SPACE_SCARCE,
};
void system_set_space(struct system *s, enum system_space space);

/* Sets the highest level (proto/log/features.h) that all masters support. The default is LEVEL_NEWEST. */
void system_set_supported_level(struct system *s, uint64_t supported);
/* Returns the cluster level, which the next entry carries as its format. It is never below the committed level. */
uint64_t system_level(const struct system *s);
static inline bool system_has_feature(const struct system *s, enum feature f)
{
    return level_has_feature(system_level(s), f);
}
/* Returns E_CONFLICT if the cluster level lacks the feature. The error says that `what` needs it, and how to get it. */
MUST_CHECK int system_require_feature(struct system *s, enum feature f, const char *what,
                                      struct error *err);
/* The message with which an erasure is rejected while the cluster lacks FEATURE_ERASURES. */
extern const char system_erasure_unknown[];

/* The quorum calls system_lead when the leadership changes, system_committed for each committed entry on every master,
 * and system_proposed with the outcome of this master's proposal. */
void system_lead(struct system *s, bool leads);
void system_committed(struct system *s, uint64_t index, struct str entry);
void system_proposed(struct system *s, int status);
/* Lets the subscribers act, and proposes the batch. It is called at the end of every turn of the event loop. `now_ms`
 * is monotonic time. */
void system_turn(struct system *s, uint64_t now_ms);
/* Returns whether the subscriber whose turn it is has used up its share. It must then return, and it gets another turn
 * without delay. Call this after each step of a loop whose length depends on the cluster, and never before the first
 * step, because every turn must make progress. Between turns, it returns false. */
bool system_turn_is_over(struct system *s);
/* Returns whether system_turn has work to do immediately. If not, the loop may sleep until its next timer. */
bool system_has_work(const struct system *s);
/* Returns the time until which the next entry waits for more writes, or 0 if it is not waiting. The caller must call
 * system_turn at that time. */
uint64_t system_held_until(const struct system *s);

struct system_load {
    /* The numbers of queued commands, of queued pod status updates (`reports`), and of events in the proposed entry and
     * in the next one. */
    uint32_t backlog, reports, in_flight_events, open_events;
    uint32_t reviews; /* The number of admission reviews in progress. */
    uint64_t entries, events;
    bool awaits_report; /* The next entry waits for a node (SYSTEM_REPORT_MS). */
};
struct system_load system_load(const struct system *s);
