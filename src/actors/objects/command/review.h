/* A review is one admission phase of one request, carried out by webhooks and policies (docs/run/extending.md).
 *
 * Every write is admitted in the same order as in Kubernetes: defaulting, built-in mutation, the mutating phase,
 * server-generated fields, validation, the validating phase, and quotas. The core thread never waits for a webhook and
 * never evaluates a policy. It only adds the state that the review needs, and hands the review to the reviewer. The log
 * contains only the admitted write, so a replay never calls a webhook.
 *
 * The API starts the reviews of objects that a client has sent (api/admission/admit.h). The leader starts the reviews
 * that depend on its decision, and those of the cluster's internal writes (actors/system/command_admission.c). */
#pragma once

#include "actors/objects/command/command.h"
#include "kube/admission/webhook/rules.h"

/* The leader rejects a command with this reason if it matches an admission rule that the master which received the
 * request did not know yet. That master then serves the request again. */
#define REVIEW_REQUIRED "AdmissionRequired"

enum review_phase { REVIEW_MUTATE = 1, REVIEW_VALIDATE = 2, REVIEW_BOTH = 3 };

struct review {
    uint64_t number; /* The number of the review_ticket that tracks this review. */
    enum review_phase phase;
    enum rule_operation operation;
    const struct kind *kind; /* The review has a hold on it. */
    /* The API version that the client used, such as "apps/v1", or NULL. */
    const char *api_version;
    istr subresource;    /* The subresource, such as "status", or NULL. */
    istr ns;             /* The namespace, or NULL for a cluster-scoped object. */
    char *name;          /* The object's name. It is empty if the name has yet to be generated. */
    bool posts_bindings; /* The client used the resource "bindings" instead of "pods/binding". */
    /* A map with the keys "user" (a UserInfo), "options" (for example, CreateOptions), "timeoutMs" if the request has a
     * time limit, and "ofCollection" if it deletes a collection. */
    struct doc *requester;
    bool dry_run;
    struct object *old; /* A reference to the stored object, or NULL. */
    /* The request's object is in one of these two fields; a deletion has neither. `document` is the complete object in
     * the storage version, or an object of the subresource's own kind, such as a Binding. `next` is the object that a
     * command would write. */
    struct doc *document;
    struct object *next;
    bool is_of_command;  /* The leader created this review for a command. */
    bool is_own;         /* The write is an internal one, which the cluster makes itself. */
    bool generates_name; /* The mutating phase may choose another name for `next`. */

    /* The core thread fills in the following fields. Each object is a reference, or NULL. */
    unsigned timeout_ms; /* The time limit for the whole review. */
    bool has_legacy_behavior;
    struct object *space;      /* The Namespace that contains the object. */
    struct object *definition; /* The CRD, if the object is a custom resource. */
    /* The matching webhook configurations and policy bindings, sorted by name. Each binding comes after its policy. */
    struct object **configurations;
    size_t configuration_count;

    /* The following fields hold the reviewer's response. A mutation either replaces `document`, or sets `body`,
     * `status` and `node` to the validated new parts of `next`. */
    struct result result; /* The request is rejected if result.http is 400 or higher. */
    bool changed;
    struct doc *body, *status;
    istr node; /* The node of the mutated pod, or NULL. */
    /* Additional information for the client and the log, or NULL. The document has this form:
     *
     *   {"warnings": [text ...], "annotations": {key: text}, "webhookUs": the microseconds that webhooks took,
     *    "changedBy": ["webhook NAME", "policy NAME" ...], "refusedBy": ["webhook NAME", "policy NAME" ...],
     *    "refusal": {"message": the full message, "details": the details of a Status}} */
    struct doc *notes;

    struct inbox_task task; /* Carries the review from one thread to another. */
    void *data;             /* Private data of the reviewer. */
};
void review_free(struct review *r);

/* The interface of the component that carries out reviews. `review` takes ownership of the review and returns
 * immediately. The reviewer later passes the review to system_reviewed on the core thread, even if it timed out, but
 * never from within the call to `review`. */
struct reviewer {
    void (*review)(struct reviewer *v, struct review *r);
    /* Appends the reviewer's metrics (base/metric_text.h). It may be NULL. */
    void (*put_metrics)(struct reviewer *v, struct buf *out);
};

/* The core thread's record of a review that is with the reviewer. The code that starts the review sets only `done`. */
struct review_ticket {
    /* Called on the core thread when the review ends, and takes ownership of `answer`. After a timeout, `answer`
     * contains nothing but a rejection. */
    void (*done)(struct review_ticket *t, struct review *answer);
    uint64_t number; /* Identifies the review in progress, or is 0 if there is none. */
    uint64_t deadline_ms;
    const struct kind *kind;
    size_t bytes;
    struct list link; /* Links the ticket into system.reviewed. */
};

/* The admission state of one command on the leader. */
struct command_review {
    struct review_ticket ticket;
    struct system *system;
    struct command *command;
    /* A copy of the command with the mutations and allocated addresses applied, or NULL if there are none. The leader
     * decides this copy, so that the sender gets its original command back with the result. */
    struct command *admitted;
    bool is_mutated;
    unsigned phases;   /* The completed phases, as a mask of enum review_phase. */
    unsigned rounds;   /* The number of times that admission was restarted. */
    uint64_t began_ms; /* The time of the first review. */
    /* The number of rejections so far, for a command with outlasts_refusals set. */
    unsigned refusals;
    uint64_t retry_ms; /* The time at which the rejected command is retried. */
    /* The revision of the stored object that the reviewer saw, or 0 if the object did not exist. */
    uint64_t revision;
    struct doc *notes; /* The combined notes of all reviews of the command so far. */
};
void command_review_free(struct command_review *v);
/* Adds the names of the webhooks and policies that mutated the object to c->client, which the log records. Call it
 * before the command is written. */
void command_review_record_mutators(struct command *c);
/* Merges the notes of another review into v->notes. */
void command_review_note(struct command_review *v, struct doc *notes);
