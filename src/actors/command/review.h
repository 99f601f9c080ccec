/* Reviews: what somebody outside of the masters, such as an admission webhook, says of a command before it
 * is carried out.
 *
 * A decision is pure, so it cannot ask anybody. If webhooks are registered for a command, the actor system
 * sets it aside and hands a review to the reviewer, whose threads may wait for answers. The outcome comes
 * back as an input like any other, and the command is decided again with it (system/system_review.c). Only
 * what the command then leads to is in the log, so a replay asks nobody.
 *
 * There are two steps, each a review of its own: in the first one the object may be changed, in the second
 * one only refused. Built-in admission plugins see it again after the first one. */
#ifndef LOGSHIP_ACTORS_COMMAND_REVIEW_H
#define LOGSHIP_ACTORS_COMMAND_REVIEW_H

#include "actors/command/command.h"
#include "proto/webhook/rules.h"

/* Why a command that `needs_repair` is refused, if nobody has changed it. The edge knows what is wrong. */
#define REVIEW_UNREPAIRED "Unrepaired"

enum review_step { REVIEW_NONE, REVIEW_CHANGE, REVIEW_CHECK };

struct review {
    uint64_t number; /* of the command; an answer that comes too late is dropped by it */
    enum review_step step;
    enum rule_operation operation;
    const struct kind *kind;
    const char *api_version; /* that the client used ("apps/v1"), or NULL */
    istr subresource;        /* "status", or NULL */
    istr ns;                 /* or NULL */
    char *name;
    istr user;
    struct doc *caller;     /* proto/log/callers.h; NULL: a controller */
    struct doc *connection; /* the body of COMMAND_CONNECT, or NULL */
    bool dry_run;
    unsigned timeout_ms; /* for the whole review */
    /* References, or NULL. `next` is what the command would store; a new object has no uid yet. */
    struct object *old, *next, *space; /* space: the object's namespace */
    struct object *definition;         /* of a custom kind */
    /* Of webhooks for this step, in the order of their names. */
    struct object **configurations;
    size_t configuration_count;

    /* The answer. */
    struct result result; /* http >= 400: refused */
    bool changed;         /* the command shall store these instead */
    struct doc *body, *status;
    istr node; /* of a pod, or NULL */
    /* {"warnings": [text ...], "annotations": {key: text}, "changedBy": ["webhook NAME", "policy NAME" ...],
     * "refusedBy": [the same], "refusal": {"message": in full, "details": of a Status}}, or NULL. */
    struct doc *notes;

    struct inbox_task task; /* for crossing threads */
    void *data;             /* of the reviewer */
};
void review_free(struct review *r);

/* Who answers reviews. `review` takes it over, returns at once, and gives it back to system_reviewed, on
 * the core's thread, also when nobody has answered in time. Never from inside of `review`. */
struct reviewer {
    void (*review)(struct reviewer *v, struct review *r);
    /* Appends what it counts (base/metric_text.h); may be NULL. */
    void (*put_metrics)(struct reviewer *v, struct buf *out);
};

/* What a command keeps of its reviews. */
struct command_review {
    uint64_t number;       /* of the one that is under way; 0: none */
    uint64_t deadline_ms;  /* of that */
    size_t bytes;          /* that it holds meanwhile */
    struct list link;      /* in system.reviewed */
    bool changed, checked; /* these steps are over */
    unsigned rounds;       /* how often it began again */
    struct doc *given;     /* the body that it came with, or NULL */
    struct doc *shown;     /* that was checked; the same has to be stored */
    uint64_t revision;     /* of the object that it was checked against; 0: there was none */
    struct doc *notes;     /* of all reviews so far */
    struct command *command;
};
void command_review_free(struct command_review *v);
/* Before it is written: its caller, which the log keeps, gets the names of those that changed the object. */
void command_review_sign(struct command *c);
/* Adds what a further review says. */
void command_review_note(struct command_review *v, struct doc *notes);

#endif
