/* Shared by the files of the actor system: its state, and the steps of a command. */
#ifndef LOGSHIP_ACTORS_SYSTEM_SYSTEM_INTERNAL_H
#define LOGSHIP_ACTORS_SYSTEM_SYSTEM_INTERNAL_H

#include "actors/admission/admission.h"
#include "actors/admission/rule_index.h"
#include "actors/objects/command/review.h"
#include "actors/objects/kinds/decide.h"
#include "actors/system/system.h"

struct system {
    struct system_options options;
    struct world *world;
    struct admission *admission;
    struct claim_users *claim_users;
    struct usage_table usage;
    bool leads, in_flight;
    enum system_space space;
    uint64_t supported_level;
    struct entry_writer open;       /* the next entry */
    struct callers_known callers;   /* that are in the log since this master leads */
    struct list open_commands;      /* the commands whose events are in it */
    int64_t open_time_ms;           /* its time; 0: it is empty */
    int64_t proposed_ms;            /* the time of the last proposed entry, folded or not */
    struct txn open_txn;            /* the last transaction in it */
    struct list in_flight_commands; /* commands of the entry in flight */
    struct list backlog;            /* commands that found the batch full */
    struct list reports;            /* statuses of pods, which give way to all other commands */
    uint32_t open_clients,
        awaited_clients;    /* commands of clients in the next entry: now, and when all are back */
    uint64_t held_until_ms; /* it waits for them; 0: it does not */
    uint32_t backlog_count, report_count, in_flight_events;
    struct list reviewed; /* struct review_ticket, in the order of their deadlines */
    struct map review_by_number;
    uint64_t last_review;
    struct list refused; /* commands that outlast refusals, in the order of their next attempts */
    struct map review_lanes;
    uint32_t lane_commands; /* that wait in them */
    struct review_load {
        size_t count, bytes;
    } review_load, review_load_of[256]; /* of all; of a kind, by its index */
    uint64_t entries, events;
    struct buf entry;
};

/* system.c. Called when the outcome of the actor's command is known: decides the commands that wait
 * for it, or refuses them when `go_on` is false. */
void actor_resume(struct system *s, struct actor *a, bool go_on);
/* Decides a command that has a place already, now or when the batch has room. */
void system_go_on(struct system *s, struct command *c);

/* system_answers.c. Each ends the command and frees it. */
void command_answer(struct command *c, const struct result *r);
struct result command_refusal(int http, const char *reason,
                              const char *message); /* only makes the answer */
void command_refuse(struct command *c, int http, const char *reason, const char *message);
void command_refuse_all(struct list *commands, int http, const char *reason, const char *message);
/* The last version of the object that the decision would make, before any removal; NULL if there is none. The caller
 * owns the reference. */
struct object *decision_last_version(struct system *s, const struct actor *a, struct decision *d);
void command_answer_dry_run(struct system *s, struct command *c, struct decision *d);
/* Answers a repeated request whose first answer was lost. False: it is a new one. */
bool command_answer_repeated(struct system *s, struct command *c);

/* system_review.c. Hands the review to the reviewer. Returns false if too many reviews are under way; the caller then
 * keeps the review, whose result is a 429. */
bool review_start(struct system *s, struct review *r, struct review_ticket *t);
/* Gives the ticket this refusal. The reviewer's own answer will be dropped. */
void review_cancel(struct system *s, struct review_ticket *t, int http, const char *reason,
                   const char *message);
void reviews_expire(struct system *s, uint64_t now_ms);

/* command_admission.c. True: the command, which has its actor, can be decided now. False: it waits for a review and
 * comes again, or it has been answered. */
bool command_admit(struct system *s, struct command *c);
const struct command *command_as_admitted(const struct command *c); /* what is to be decided */
/* False: the decision would store something else than was validated, and the command comes again or is answered. */
bool command_stays_admitted(struct system *s, struct command *c, const struct decision *d);
/* Sends the commands on their way again that have waited long enough after a refusal. */
void command_admissions_retry(struct system *s, uint64_t now_ms);
/* Refuses the commands that wait for admission, because this master no longer leads. */
void command_admissions_abandon(struct system *s);

/* review_lanes.c. These do nothing for the commands of clients. */
struct review_lane;
/* True: the command's lane is full, so it waits and comes again, or it has been refused. */
bool review_lane_holds(struct system *s, struct command *c);
void review_lane_enter(struct system *s, const struct command *c);
/* The caller passes the result, which may be NULL, to review_lane_advance once the command has gone on. */
struct review_lane *review_lane_leave(struct system *s, const struct command *c);
void review_lane_advance(struct system *s, struct review_lane *lane);
void review_lanes_abandon(struct system *s);

/* system_batch.c: the next entry, and the one in flight. */
int64_t batch_time(struct system *s);
bool batch_full(const struct system *s);
void batch_add(struct system *s, struct command *c, const struct decision *d);
bool batch_waits(struct system *s, uint64_t now_ms); /* for more clients */
void batch_propose(struct system *s);
/* Refuses the commands of the batch: this master no longer leads. */
void batch_abandon(struct system *s);

#endif
