/* Commands: requests to change one object, from a client, a controller or a node. The actor of the
 * object decides on them, and may refuse. */
#ifndef LOGSHIP_ACTORS_OBJECTS_COMMAND_COMMAND_H
#define LOGSHIP_ACTORS_OBJECTS_COMMAND_COMMAND_H

#include "actors/objects/world/world.h"
#include "base/inbox.h"

enum command_op {
    COMMAND_CREATE = 1,
    COMMAND_UPDATE = 2, /* replace the body (metadata and spec); the status is not touched */
    COMMAND_STATUS =
        3, /* replace the status; with a body, also labels, annotations, finalizers and owners */
    COMMAND_DELETE = 4, /* as the API's DELETE: grace period, finalizers, propagation; of a pod
                           with `condition`, which says why. With a body, the object gets
                           it at once, such as one that a finalizer no longer holds */
    COMMAND_BIND = 5,   /* pod: place on `node` */
    COMMAND_UNSCHEDULABLE = 6, /* pod: PodScheduled=False with a message; room for it is
                                  being made on `node`, or nowhere */
    COMMAND_CONDITION = 7,     /* set one status condition */
    COMMAND_CONFIRM_GONE =
        8,             /* from a node: the containers of this deleted pod are gone; removes it */
    COMMAND_ERASE = 9, /* erase old versions of an object, which need not exist now: body is an
                          erasure (proto/log/erasure.h) */
    COMMAND_DROP_PAST =
        11, /* the leader's own, which no master forwards: body is a proto/log/past_drop.h */
};

enum propagation {
    PROPAGATION_DEFAULT,
    PROPAGATION_BACKGROUND,
    PROPAGATION_FOREGROUND,
    PROPAGATION_ORPHAN
};

/* The cause of a refusal, for the details of a Kubernetes Status. */
struct result_cause {
    const char *reason, *field; /* NULL: no cause */
    char message[256];
};

/* The outcome, in terms of the API. http 200 or 201: done, or nothing to change. */
struct result {
    int http; /* 200, 201, 202, 404, 409, 422, 429, 503, 504 ... */
    /* NotFound, AlreadyExists, Conflict, Invalid, Forbidden, ... ("" when done) */
    const char *reason;
    char message[2048]; /* Pod Security has the longest ones */
    uint64_t revision;  /* of the (last) event, or the object's own */
    /* Borrowed for the call: the new version; the last one after a removal; or NULL */
    struct object *object;
    bool removed;
    /* Admission has changed the command so that it does nothing. Sending it again at once would not help. */
    bool is_futile;
    uint32_t retry_after_s;
    struct result_cause cause;
    struct doc *notes; /* borrowed: what reviews add to the answer (review.h), or NULL */
};

/* Whether the same command would probably fail again, so that its sender should back off. */
static inline bool result_calls_for_backoff(const struct result *r)
{
    return r->is_futile ||
           (r->http >= 400 && r->http < 503 && r->http != 404 && r->http != 409 && r->http != 429);
}
/* Whether a webhook or policy has refused the command. A webhook chooses the code, so that says nothing. */
static inline bool result_is_denial(const struct result *r)
{
    return doc_path(r->notes, "refusedBy").count;
}
/* How long to wait after so many refusals in a row: from 100 ms up to 51 s. */
static inline uint64_t command_backoff_ms(unsigned refusals)
{
    enum { FIRST_MS = 100, DOUBLINGS_MAX = 9 };
    return (uint64_t)FIRST_MS << (refusals < DOUBLINGS_MAX ? refusals : DOUBLINGS_MAX);
}

/* Made with command_new and passed to system_send, which frees it after `done`. */
struct command {
    struct list link;
    struct inbox_task task; /* for crossing threads */
    enum command_op op;
    const struct kind *kind;
    istr ns; /* NULL: cluster-scoped */
    char *name;
    istr who;
    struct request_id request;
    uint64_t cause;
    struct doc *body, *status; /* owned references, or NULL */
    istr node;                 /* bind; create of a pod with spec.nodeName */
    union {
        struct {
            char *type, *status, *reason, *message;
        };
        char *all[4];
    } condition; /* as in an event; owned, or NULL */
    bool has_uid;
    struct uid uid;    /* precondition */
    uint64_t revision; /* precondition, 0: none */
    int32_t grace_s;   /* delete: -1: the object's default */
    enum propagation propagation;
    bool dry_run; /* decide, answer, but write nothing */
    /* A master of an earlier build has forwarded an invalid object, which is refused unless admission changes it. */
    bool is_unvalidated;
    /* The update of a custom object changes only metadata. Its body may still differ from the stored
     * one, by what the definition now adds or prunes, but that is no new generation. */
    bool keeps_generation;
    bool merges_finalizers; /* update may only touch finalizers (namespaces/finalize) */
    bool wants_ranges;      /* create, update of a node: give it pod ranges if it has none */
    int64_t created_s;      /* of the new object; 0: the entry's time */
    struct doc *client;     /* the caller, for the log (proto/log/callers.h), or NULL */
    /* "apps/v1": what a client has asked for, in this version; lives as long as the process. NULL: the cluster makes
     * the write itself. */
    const char *api_version;
    /* For admission (review.h). */
    struct doc *requester; /* the client's whole user and options, or NULL if no rule needs them */
    unsigned admitted;     /* the phases that the API has completed */
    bool can_restart;      /* The API understands REVIEW_REQUIRED. */
    bool
        generates_name; /* A controller has generated the name, so admission may choose another one. */
    bool outlasts_refusals;  /* If admission refuses it, the system tries again until it passes. */
    const char *subresource; /* "scale", if Kubernetes' controller makes this update through it */
    /* The manager that owns what a controller changes (field_owners.h). NULL: the body has its owners already. */
    const char *field_manager;
    void (*done)(struct command *c, const struct result *r); /* may be NULL */
    void *data;
    struct actor *actor; /* while it is being decided or persisted */
    struct object *held; /* leader: the version before the decision, for the answer to a removal */
    struct quota_hold *quota_hold;     /* leader: what it will use of quotas */
    struct service_hold *service_hold; /* leader: the addresses and ports that it will use */
    struct range_hold *range_hold;     /* leader: the pod ranges that it will use */
    struct placement *placement;       /* leader: the room that the new pod will use on its node */
    bool placed;                       /* leader: the scheduler has given the new pod a node */
    struct command_review *review;     /* leader: the state of its admission, or NULL */
    bool skips_quotas;                 /* leader: the validating phase is still to come */
};

struct command *command_new(enum command_op op, const struct kind *kind, istr ns, struct str name,
                            istr who);
/* A copy without `done`, `data` and the fields of the leader. */
struct command *command_copy(const struct command *c);
void command_free(struct command *c);
/* Appends the DeleteOptions that say what a deletion says, without apiVersion, kind and dryRun. */
void command_put_delete_options(const struct command *c, struct buf *out);
/* For forwarding to the leader, and for its answer. Everything is kept but done, data and the
 * fields of the leader. */
void command_encode(const struct command *c, struct buf *out);
int command_decode(struct str bytes, struct command **out, struct error *err);
void result_encode(const struct result *r, struct buf *out); /* without the object */
/* The caller owns out->notes. */
int result_decode(struct str bytes, struct result *out, struct error *err);
void result_refuse(struct result *r, int http, const char *reason, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

#endif
