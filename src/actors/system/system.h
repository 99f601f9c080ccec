/* The actor system: the way from commands to log entries, on the leader.
 *
 * system_send -> mailbox -> decision -> batch -> proposed entry -> committed and folded -> answer
 *
 * A command waits in its actor's mailbox while events of that actor are not committed. One entry is
 * in flight; whatever is decided meanwhile gathers in the next batch (group commit). After an entry of many
 * clients that batch waits SYSTEM_HOLD_MS at most for their next requests. Statuses of pods
 * get what other commands leave free of it, or a quarter. Bounded: mailbox_max commands wait for one
 * actor and backlog_max in all; more are refused with 429. Core thread only. Time and randomness come
 * from the host. */
#ifndef LOGSHIP_ACTORS_SYSTEM_SYSTEM_H
#define LOGSHIP_ACTORS_SYSTEM_SYSTEM_H

#include "actors/admission/role_journal.h"
#include "actors/objects/command/command.h"
#include "actors/objects/volumes/claim_users.h"
#include "actors/remote_nodes/usage/usage_table.h"
#include "base/host.h"
#include "proto/scalar/address.h"

struct api_caller;
struct review;
struct review_ticket;
struct reviewer;
struct rule_filter;
struct system;

enum { SYSTEM_HOLD_MS = 2 };

struct system_options {
    struct world *world;
    struct host *host;
    /* Proposes an entry; copies the bytes. The outcome comes through system_proposed, never before
     * this returns. */
    void (*propose)(void *ctx, struct str entry, uint64_t first_revision, int64_t time_ms);
    void *ctx;
    const struct token_issuer *token_issuer; /* of service accounts' tokens; NULL: there are none */
    const struct certificate_issuer *certificate_issuer; /* NULL: the masters sign none */
    /* Of all masters, for pods that look for the API; may be empty. */
    const char *const *api_addresses;
    unsigned api_count;
    /* Of masters on loopback: the node through whose address pods reach them; NULL: none. */
    const char *advertised_node;
    const struct ip_range *pod_ranges;     /* from which nodes get theirs: one of each family */
    unsigned pod_range_count;              /* 0: 10.244.0.0/16 */
    const struct ip_range *service_ranges; /* of the addresses of Services: one of each family */
    unsigned service_range_count;          /* 0: service_range_default */
    bool default_class;                    /* the cluster gets the storage class local-path */
    bool accounts_are_external;      /* no controller of this cluster creates default accounts */
    const char *legacy_behavior;     /* the setting for a cluster that has none; or NULL */
    struct reviewer *reviewer;       /* asks admission webhooks; NULL: none are asked */
    struct rule_filter *rule_filter; /* is kept current for other threads; or NULL */
    struct api_caller *api_caller;   /* calls aggregated APIs; NULL: there are none */
    unsigned review_ms;              /* for one review; 0: 60,000 */
    uint32_t reviews_max;            /* that are under way at a time; 0: 4,096 */
    size_t batch_bytes;              /* 0: 1 MiB */
    uint32_t batch_events;           /* 0: 16,384 */
    unsigned hold_clients;  /* so many make the next batch wait for them; 0: it never waits */
    uint32_t catch_up_pods; /* which subscribers get in one turn (world_catch_up); 0: 1,000 */
    uint32_t mailbox_max;   /* 0: 1,024 */
    uint32_t backlog_max;   /* 0: 262,144 */
};

struct system *system_new(const struct system_options *options);
void system_free(struct system *s);
struct world *system_world(struct system *s);
struct host *system_host(struct system *s);
const struct token_issuer *system_token_issuer(const struct system *s); /* or NULL */
const struct system_options *system_get_options(const struct system *s);
bool system_leads(const struct system *s);
/* Does not lead, and every command has its answer. */
bool system_is_idle(const struct system *s);
/* What nodes reported of their use of CPU and memory since this master leads. */
struct usage_table *system_usage(struct system *s);
const struct claim_users *system_claim_users(const struct system *s);

/* Takes over the command. Its `done` runs on this thread, for most refusals before system_send returns.
 * A master that does not lead refuses with 503. */
void system_send(struct system *s, struct command *c);
/* The scheduler (world.placer), which may place a client's pod in the event that creates it. */
struct pod_placer {
    /* Sets the node, the status and placed_by of the event, or leaves it as it is. */
    void (*place)(struct pod_placer *p, struct command *c, struct event *created, int64_t time_ms);
    void (*answered)(struct pod_placer *p, struct command *c,
                     const struct result *r); /* if it was placed */
};
/* Is told when admission refuses a write of the cluster itself (world.refusal_watcher). */
struct refusal_watcher {
    void (*refused)(struct refusal_watcher *w, const struct command *c, const struct result *r);
};
/* Starts a review of a client's request, on any master. True: the ticket gets the answer later. False: the caller
 * keeps the review, which no rule matches or which has been refused. */
bool system_review(struct system *s, struct review *r, struct review_ticket *t);
/* For the reviewer's table of roles, which has this revision. */
struct role_update system_role_update(struct system *s, uint64_t known);
/* The reviewer has answered, or given up; takes over the review. */
void system_reviewed(struct system *s, struct review *r);
/* What the masters' disk has room for. Creations and updates that it has none for are refused with 507. */
enum system_space {
    SYSTEM_SPACE_ENOUGH,
    /* The rest is for what the cluster does by itself, such as the endpoints of Services, and for all
     * changes of objects that are being deleted: their finalizers have to go. */
    SYSTEM_SPACE_LOW,
    SYSTEM_SPACE_SCARCE, /* for deletions and statuses */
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
/* The message with which an erasure is rejected while the cluster lacks FEATURE_ERASURES. */
extern const char system_erasure_unknown[];

/* Called by the quorum: when leadership changes; for each committed entry, on every master; with
 * the outcome of this master's proposal. */
void system_lead(struct system *s, bool leads);
void system_committed(struct system *s, uint64_t index, struct str entry);
void system_proposed(struct system *s, int status);
/* Called at the end of every turn of the loop: lets subscribers act, and proposes the batch. now_ms
 * is monotonic. */
void system_turn(struct system *s, uint64_t now_ms);
/* There is work for a turn now; else the next timer is soon enough. */
bool system_has_work(const struct system *s);
/* The time until which the next entry waits for more clients; call system_turn then. 0: it does not wait. */
uint64_t system_held_until(const struct system *s);

struct system_load {
    uint32_t backlog, reports, in_flight_events, open_events; /* reports: statuses of pods */
    uint32_t reviews;                                         /* that the reviewer has */
    uint64_t entries, events;
};
struct system_load system_load(const struct system *s);

#endif
