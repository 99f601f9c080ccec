/* Commands and their results. A command is a request from a client, a controller or a node to change one object. The
 * object's actor decides the command, and may reject it. */
#pragma once

#include "actors/objects/world/world.h"
#include "base/backoff.h"
#include "base/inbox.h"

enum command_op {
    COMMAND_CREATE = 1,
    /* Replaces the body (metadata and spec). The status is left unchanged unless the command has one. */
    COMMAND_UPDATE = 2,
    /* Replaces the status. If the command has a body, its labels, annotations, finalizers and owner references are
     * applied too. */
    COMMAND_STATUS = 3,
    /* Deletes the object like the API's DELETE, honoring the grace period, finalizers and propagation policy. For a
     * pod, `condition` may give the reason for the deletion. If the command has a body, it replaces the object's body
     * in the same step, for example to remove a finalizer. */
    COMMAND_DELETE = 4,
    COMMAND_BIND = 5, /* Binds a pod to `node`. */
    /* Sets PodScheduled=False on a pod, with a message. `node` is the node on which preemption is making space for the
     * pod, or NULL. */
    COMMAND_UNSCHEDULABLE = 6,
    COMMAND_CONDITION = 7, /* Sets one status condition. */
    /* Removes a terminating pod. Its node sends this command once the pod's containers are gone. */
    COMMAND_CONFIRM_GONE = 8,
    /* Erases old versions of an object, which need not exist any more. The body is an erasure (proto/log/erasure.h). */
    COMMAND_ERASE = 9,
    /* Drops old history, as described by the body (proto/log/past_drop.h). Only the leader creates this command;
     * masters never forward it. */
    COMMAND_DROP_PAST = 11,
};

enum propagation {
    PROPAGATION_DEFAULT,
    PROPAGATION_BACKGROUND,
    PROPAGATION_FOREGROUND,
    PROPAGATION_ORPHAN
};

/* Who sends a command, from the most trusted to the least. */
enum command_sender {
    SENDER_MASTER,         /* A master or one of its controllers, also on behalf of a client. */
    SENDER_SYSTEM_MASTERS, /* A member of the group system:masters, without impersonation. */
    /* A user whose roles allow everything. The API finds that out only for a guarded object (guarded_objects.h). */
    SENDER_CLUSTER_ADMIN,
    SENDER_USER,
    SENDER_NODE, /* The node that `who` names, through the API or the node protocol. */
};

/* The cause of a rejection, which goes into the details of a Kubernetes Status. */
struct result_cause {
    const char *reason, *field; /* Both are NULL if the result has no cause. */
    char message[256];
};

/* The outcome of a command, in terms of the Kubernetes API. An `http` code of 200 or 201 means that the command was
 * carried out, or that there was nothing to change. */
struct result {
    int http; /* The HTTP status code, such as 200, 201, 202, 404, 409, 422, 429, 503 or 504. */
    /* The Status reason, such as NotFound, AlreadyExists, Conflict, Invalid or Forbidden. It is "" on success. */
    const char *reason;
    /* The buffer is sized for Pod Security, which produces the longest messages. */
    char message[2048];
    /* The revision of the command's last event, or the object's revision if there was no event. */
    uint64_t revision;
    /* The new version of the object, or its last version if it was removed. It may be NULL, and is valid only during
     * the `done` callback. */
    struct object *object;
    bool removed;
    /* Admission changed the command so that it has no effect. Retrying it immediately would not help. */
    bool is_futile;
    uint32_t retry_after_s;
    struct result_cause cause;
    /* The warnings and other notes that admission adds to the response (review.h), or NULL. The document is
     * borrowed. */
    struct doc *notes;
};

/* Returns whether the same command would probably fail again, in which case its sender should back off. */
static inline bool result_calls_for_backoff(const struct result *r)
{
    return r->is_futile ||
           (r->http >= 400 && r->http < 503 && r->http != 404 && r->http != 409 && r->http != 429);
}
/* Returns whether an admission webhook or policy denied the command. The HTTP code cannot show this, because a webhook
 * chooses the code itself. */
static inline bool result_is_denial(const struct result *r)
{
    return doc_path(r->notes, "refusedBy").count;
}
/* Returns how long to wait after `refusals` consecutive rejections. The delay doubles from 100 ms up to 51 s. */
static inline uint64_t command_backoff_ms(unsigned refusals)
{
    enum { FIRST_MS = 100, LIMIT_MS = 51200 };
    return backoff_delay(FIRST_MS, LIMIT_MS, refusals);
}

/* A request to change one object. Create it with command_new and pass it to system_send, which frees it after calling
 * `done`. */
struct command {
    struct list link;
    struct inbox_task task; /* Carries the command from one thread to another. */
    enum command_op op;
    const struct kind *kind;
    istr ns; /* The namespace, or NULL for a cluster-scoped object. */
    char *name;
    istr who;
    enum command_sender sender;
    /* For SENDER_NODE, the epoch of the node's credential (world/node_revocation.h). */
    uint64_t node_epoch;
    struct request_id request;
    uint64_t cause;
    /* The new body and status. The command owns these references, and either may be NULL. */
    struct doc *body, *status;
    istr node; /* The node of a binding, or the spec.nodeName of a pod that is being created. */
    /* The status condition to set, with the same fields as in an event. The command owns the strings, and each may be
     * NULL. */
    union {
        struct {
            char *type, *status, *reason, *message;
        };
        char *all[4];
    } condition;
    bool has_uid;
    /* If has_uid is set, the command applies only if the object has this UID. */
    struct uid uid;
    /* The command applies only if the object has this revision. 0 means no precondition. */
    uint64_t revision;
    /* For how long the API has been repeating this write because others came first, or 0 (system/precedence.c). */
    uint32_t trying_ms;
    int32_t grace_s; /* The grace period of a deletion, or -1 for the object's default. */
    enum propagation propagation;
    bool dry_run; /* The command is decided and answered, but nothing is written. */
    /* A master running an older version forwarded an invalid object. The command is rejected unless admission mutates
     * the object. */
    bool is_unvalidated;
    /* This update of a custom resource changes only metadata, so it must not increment the generation. The body may
     * still differ from the stored one elsewhere, because of fields that the current CRD defaults or prunes. */
    bool keeps_generation;
    /* The update may change only the finalizers (the namespaces/finalize subresource). */
    bool merges_finalizers;
    /* When a node is created or updated, pod CIDR ranges are allocated for it if it has none. */
    bool wants_ranges;
    /* The creation time of the new object, or 0 to use the time of the log entry. */
    int64_t created_s;
    /* Describes the client for the log (proto/log/callers.h). It may be NULL. */
    struct doc *client;
    /* The API version that the client used, such as "apps/v1". The string lives as long as the process. It is NULL for
     * an internal write, which the cluster makes itself. */
    const char *api_version;
    /* The client's complete user info and request options for admission (review.h), or NULL if no rule needs them. */
    struct doc *requester;
    /* The admission phases that the API has already completed, as a mask of enum review_phase. */
    unsigned admitted;
    /* The API that sent the command can handle REVIEW_REQUIRED by serving the request again. */
    bool can_restart;
    /* A controller generated the object's name, so admission may choose another one. */
    bool generates_name;
    /* If admission rejects the command, the actor system retries it until it is admitted. */
    bool outlasts_refusals;
    /* The subresource through which the equivalent Kubernetes controller makes this update, such as "scale", or
     * NULL. */
    const char *subresource;
    /* The field manager to record as the owner of the fields that a controller changes (field_owners.h). It is NULL if
     * the body's managedFields are already up to date. */
    const char *field_manager;
    /* Called with the command's result. It may be NULL. */
    void (*done)(struct command *c, const struct result *r);
    void *data;
    /* The object's actor, while the command is being decided or persisted. */
    struct actor *actor;
    /* On the leader, the object's version before the decision. It is NULL if the object did not exist or the command
     * writes nothing. The result of a removal carries this version, and controllers compare it with the new one when
     * the command completes. */
    struct object *held;
    /* On the leader, the resource quota that is reserved for this command. */
    struct quota_hold *quota_hold;
    /* On the leader, the Service addresses and ports that are reserved for this command. */
    struct service_hold *service_hold;
    /* On the leader, the pod CIDR ranges that are reserved for this command. */
    struct range_hold *range_hold;
    /* On the leader, the capacity that is reserved on a node for the pod that this command creates. */
    struct placement *placement;
    /* On the leader, whether the scheduler has already assigned a node to the new pod. */
    bool placed;
    /* On the leader, the state of the command's admission, or NULL. */
    struct command_review *review;
    /* On the leader, quotas are not checked yet because the validating admission phase is still to come. */
    bool skips_quotas;
};

/* Returns whether the object meets the command's precondition on its version. In a fork of a recording, controllers
 * name the revision, and clients name the recorded version that they see. */
static inline bool command_revision_fits(const struct command *c, const struct object *o)
{
    return !c->revision || c->revision == o->revision || c->revision == o->source_version;
}

struct command *command_new(enum command_op op, const struct kind *kind, istr ns, struct str name,
                            istr who);
/* Returns a copy of the command without `done`, `data` and the state that only the leader keeps. */
struct command *command_copy(const struct command *c);
void command_free(struct command *c);
/* Appends the DeleteOptions that are equivalent to a delete command, without apiVersion, kind and dryRun. */
void command_put_delete_options(const struct command *c, struct buf *out);
/* Encodes a command so that it can be forwarded to the leader. The encoding omits `done`, `data`, and the fields that
 * are used only on the leader. */
void command_encode(const struct command *c, struct buf *out);
MUST_CHECK int command_decode(struct str bytes, struct command **out, struct error *err);
/* Encodes a result for the master that forwarded the command. The object is omitted. */
void result_encode(const struct result *r, struct buf *out);
/* Decodes the output of result_encode. The caller owns out->notes. */
MUST_CHECK int result_decode(struct str bytes, struct result *out, struct error *err);
void result_refuse(struct result *r, int http, const char *reason, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
