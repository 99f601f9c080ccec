/* Shared by the files of the actor system: its state, and the steps of a command. */
#ifndef LOGSHIP_ACTORS_SYSTEM_SYSTEM_INTERNAL_H
#define LOGSHIP_ACTORS_SYSTEM_SYSTEM_INTERNAL_H

#include "actors/admission/admission.h"
#include "actors/command/review.h"
#include "actors/kinds/decide.h"
#include "actors/system/system.h"

struct system {
    struct system_options options;
    struct world *world;
    struct admission *admission;
    struct claim_users *claim_users;
    struct usage_table usage;
    bool leads, in_flight;
    enum system_space space;
    uint64_t known_format;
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
    struct list
        reviewed; /* struct command_review: set aside until somebody has answered, in the order
                                 of their deadlines */
    struct map review_by_number;
    uint64_t last_review;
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
/* The version of its object that the decision would make; NULL: it removes it, or there is none. The caller
 * owns the reference. */
struct object *command_preview(struct system *s, struct command *c, struct decision *d);
/* Answers with that version. */
void command_answer_dry_run(struct system *s, struct command *c, struct decision *d);
/* Answers a repeated request whose first answer was lost. False: it is a new one. */
bool command_answer_repeated(struct system *s, struct command *c);

/* system_review.c. Which step comes first for this command, before it is decided. */
enum review_step review_next(struct system *s, const struct command *c);
/* Sets a command aside that was decided for this step, and asks about it. */
void review_ask(struct system *s, struct command *c, enum review_step step, struct decision *d);
/* Decided for the last time: false if this is not what was checked. Then it has begun again, or was answered. */
bool review_holds(struct system *s, struct actor *a, struct command *c, const struct decision *d);
/* Ends those that wait longer than they may; all of them, if this master no longer leads. */
void reviews_expire(struct system *s, uint64_t now_ms);
void reviews_abandon(struct system *s);

/* system_batch.c: the next entry, and the one in flight. */
int64_t batch_time(struct system *s);
bool batch_full(const struct system *s);
void batch_add(struct system *s, struct command *c, const struct decision *d);
bool batch_waits(struct system *s, uint64_t now_ms); /* for more clients */
void batch_propose(struct system *s);
/* Refuses the commands of the batch: this master no longer leads. */
void batch_abandon(struct system *s);

#endif
