/* Reviews: one phase of the admission of one request by webhooks and policies (docs/concepts/admission.md).
 *
 * Every write is admitted in Kubernetes' order: defaults, built-in mutation, the mutating phase, the server's own
 * fields, validation, the validating phase, quotas. The core thread never waits for a webhook and evaluates no policy.
 * It adds what the review needs from the state, and hands it to the reviewer. Only the admitted write is in the log,
 * so a replay asks nobody.
 *
 * The API starts the reviews of what a client has sent (api/admission/admit.h). The leader starts those that need its
 * decision, and those of the writes that the cluster makes itself (system/command_admission.c). */
#ifndef LOGSHIP_ACTORS_OBJECTS_COMMAND_REVIEW_H
#define LOGSHIP_ACTORS_OBJECTS_COMMAND_REVIEW_H

#include "actors/objects/command/command.h"
#include "kube/admission/webhook/rules.h"

/* The reason with which the leader returns a command that a rule matches, if the master that was asked did not know
 * that rule yet. That master then serves the request again. */
#define REVIEW_REQUIRED "AdmissionRequired"

enum review_phase { REVIEW_MUTATE = 1, REVIEW_VALIDATE = 2, REVIEW_BOTH = 3 };

struct review {
    uint64_t number; /* of its ticket */
    enum review_phase phase;
    enum rule_operation operation;
    const struct kind *kind;
    const char *api_version; /* that the client used ("apps/v1"), or NULL */
    istr subresource;        /* "status", or NULL */
    istr ns;                 /* or NULL */
    char *name;              /* empty until the name is generated */
    bool posts_bindings;   /* The client used the resource "bindings" instead of "pods/binding". */
    struct doc *requester; /* {"user": a UserInfo, "options": such as CreateOptions} */
    bool dry_run;
    struct object *old; /* a reference to the stored object, or NULL */
    /* The request's object, in one of two forms; a deletion has none. `document` is the whole object in the stored
     * version, or the object of the subresource's own kind, such as a Binding. `next` is the object of a command. */
    struct doc *document;
    struct object *next;
    bool is_of_command;  /* The leader has made the review of a command. */
    bool is_own;         /* The cluster makes the write itself. */
    bool generates_name; /* The mutating phase may choose another name for `next`. */

    /* What the core adds. The objects are references, or NULL. */
    unsigned timeout_ms; /* for the whole review */
    bool has_legacy_behavior;
    struct object *space;      /* the namespace */
    struct object *definition; /* of a custom kind */
    /* The webhook configurations that match, and each binding that matches behind its policy, sorted by name. */
    struct object **configurations;
    size_t configuration_count;

    /* The answer. A mutation replaces `document`, or else sets the parts of `next`, which are validated. */
    struct result result; /* http >= 400: refused */
    bool changed;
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

/* What the core keeps of a review while the reviewer has it. Only `done` is set by whoever starts the review. */
struct review_ticket {
    /* Core thread. It takes over the review, which has nothing but a refusal if the time ran out. */
    void (*done)(struct review_ticket *t, struct review *answer);
    uint64_t number; /* 0: no review is under way */
    uint64_t deadline_ms;
    const struct kind *kind;
    size_t bytes;
    struct list link; /* in system.reviewed */
};

/* What a command keeps of its admission on the leader. */
struct command_review {
    struct review_ticket ticket;
    struct system *system;
    struct command *command;
    /* A copy of the command with the mutations and the allocated addresses, or NULL if there are none. The leader
     * decides on this copy, so that the sender gets its own command back with the answer. */
    struct command *admitted;
    bool is_mutated;
    unsigned phases;   /* that are over */
    unsigned rounds;   /* how often the admission began again */
    unsigned refusals; /* of a command that outlasts them */
    uint64_t retry_ms; /* when it is tried again */
    uint64_t revision; /* of the stored object that was shown; 0: there was none */
    struct doc *notes; /* of all its reviews so far */
};
void command_review_free(struct command_review *v);
/* Before it is written: its caller, which the log keeps, gets the names of those that changed the object. */
void command_review_sign(struct command *c);
/* Adds what a further review says. */
void command_review_note(struct command_review *v, struct doc *notes);

#endif
