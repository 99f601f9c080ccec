/* Events and entries: the content of the log.
 *
 * An event is a fact about one object. An entry is one entry of the Raft log: a batch of
 * transactions that commit together. A transaction names its user, the request, and the revision
 * that caused it, and holds one event or more. Every event takes the next revision.
 *
 * Encoding: msgpack arrays. Readers skip unknown elements at the end, so that fields can be added.
 *
 *   entry = [format, time_ms, first_revision, [doc ...], [txn ...], callers, [number ...]]
 *   doc   = bin, each document once; statuses of pods may be split (split_status.h)
 *   txn   = [user, request, cause, [event ...]]                  request: bin(16) or nil
 *   event = [type, version, kind key, namespace or nil, name, payload ...]
 *
 * An entry that lost documents to an erasure has another form (erased_entry.h), which is read in the same
 * way.
 *
 * An entry without events is written when a cluster is restored from a copy: the revisions between
 * the last event and first_revision may have been given out after the copy was made, and mean
 * nothing any more.
 *
 * The payloads are listed at EVENT_TYPES. Events refer to documents by their index in the entry's
 * list. The last two elements are missing when no client asked for any of this: the callers
 * (callers.h), and for each transaction the index of its caller, or nil.
 *
 * New types and fields: never change the meaning of an old one. Add a field as an optional element
 * at the end of the payload and raise the version in event.c; a log of any age must stay
 * readable. */
#ifndef LOGSHIP_PROTO_LOG_EVENT_H
#define LOGSHIP_PROTO_LOG_EVENT_H

#include "base/error.h"
#include "proto/log/callers.h"
#include "proto/log/features.h"
#include "proto/object/condition.h"
#include "proto/object/object.h"

/* The types, with their numbers in the log. Their payloads, with optional elements in brackets:
 *
 *   Created            the object exists       body, [status], [node], [created_s], [embeds_uid],
 *                                            [embeds_prefixed], [placed_by]
 *   Updated            it has a new body       body, bumps_generation
 *   StatusChanged      it has a new status     status, [body]
 *   Bound              a pod got a node        node
 *   DeletionRequested  the object will go      deleted_s, grace_s, [body]
 *   Removed            the object is gone
 *   Unschedulable      no node fits the pod    message, [node]: where room is made
 *   ConditionChanged   a condition changed     type, status, [reason], [message]
 *   ReplicasObserved   replicas were counted   status
 *   Erased             old versions were       body: an erasure (erasure.h)
 *                      erased; the object
 *                      stays as it is
 *   PastDropped        the oldest entries      body: past_drop.h
 *                      go; no object changes
 */
#define EVENT_TYPES(X)                                                                             \
    X(EVENT_CREATED, 1, "Created")                                                                 \
    X(EVENT_UPDATED, 2, "Updated")                                                                 \
    X(EVENT_STATUS, 3, "StatusChanged")                                                            \
    X(EVENT_BOUND, 4, "Bound")                                                                     \
    X(EVENT_DELETING, 5, "DeletionRequested")                                                      \
    X(EVENT_REMOVED, 6, "Removed")                                                                 \
    X(EVENT_UNSCHEDULABLE, 7, "Unschedulable")                                                     \
    X(EVENT_CONDITION, 8, "ConditionChanged")                                                      \
    X(EVENT_REPLICAS_OBSERVED, 9, "ReplicasObserved")                                              \
    X(EVENT_ERASED, 10, "Erased")                                                                  \
    X(EVENT_PAST_DROPPED, 11, "PastDropped")

enum event_type {
#define X(name, number, text) name = number,
    EVENT_TYPES(X)
#undef X
};
const char *event_type_name(enum event_type type);
/* Else it changes only what is known of the past. */
static inline bool event_changes_object(enum event_type type)
{
    return type != EVENT_ERASED && type != EVENT_PAST_DROPPED;
}

struct event {
    enum event_type type;
    const struct kind *kind;
    struct str ns; /* p == NULL: cluster-scoped */
    struct str name;
    struct doc *body, *status; /* references of the event's creator */
    struct str node;           /* or p == NULL; unschedulable: status.nominatedNodeName */
    struct str placed_by;      /* created: who chose `node`, if not the creator; else p == NULL */
    union condition_texts condition; /* unschedulable: only the message */
    int64_t created_s;               /* created: creationTimestamp, or 0: the entry's time */
    int64_t deleted_s;               /* deleting: deletionTimestamp */
    int32_t grace_s;
    bool bumps_generation;
    bool embeds_uid;      /* created: the fold, which gives the uid, also writes it into the body */
    bool embeds_prefixed; /* created: also below the labels' names with the prefix of their group */
    struct uid uid;       /* created: not in the log; the fold sets it */
    /* What the version that the event makes has instead, after an erasure; or NULL. `body` and `status` are
     * then the same, if the event has them. */
    struct doc *made_body, *made_status;
};

/* A client's request may change several objects, each under an id of its own. They differ in the last
 * bytes only: a counter in big-endian order. */
enum { REQUEST_ID_COUNTER = 3 };
struct request_id {
    unsigned char bytes[16]; /* all zero: none */
};

static inline bool request_id_is_given(const struct request_id *id)
{
    static const struct request_id none;
    return memcmp(id, &none, sizeof none) != 0;
}

struct txn {
    struct str user; /* "kubernetes-admin", "system:controller:replicaset", "system:node:n1" */
    struct request_id request;
    uint64_t cause;       /* the revision that an actor reacted to; 0: a client's request */
    struct doc *client;   /* when writing: the caller, or NULL */
    struct caller caller; /* when reading */
};

/* Of a pod that was placed while it was created: the binding that this stands for, which has the same revision. */
void event_binding_of(const struct event *created, struct event *binding, struct txn *txn);

/* Writing an entry: entry_begin, then for each transaction entry_txn and its events, then
 * entry_finish. Equal documents are written once; the writer holds a reference to each until the
 * entry is finished or freed. */
struct entry_writer {
    uint64_t format;     /* features.h; 0: the first */
    struct buf events;   /* the encoded transactions so far */
    struct buf docs;     /* struct doc *, in the order of their index */
    struct buf statuses; /* uint32_t: the numbers of those that nodes report of pods */
    struct map doc_index;
    size_t doc_bytes;
    uint32_t doc_count, txn_count, event_count;
    size_t txn_mark, txn_events;
    struct caller_list callers;
    struct buf caller_numbers;   /* encoded, one for each transaction */
    struct callers_known *known; /* set it before entry_finish, or leave it NULL */
};
void entry_begin(struct entry_writer *w);
void entry_txn(struct entry_writer *w, const struct txn *txn); /* the next events belong to it */
void entry_event(struct entry_writer *w, const struct event *e);
/* Appends the encoded entry to out; the writer is empty then. */
void entry_finish(struct entry_writer *w, int64_t time_ms, uint64_t first_revision,
                  struct buf *out);
void entry_free(struct entry_writer *w);
size_t entry_size(const struct entry_writer *w); /* bytes so far */

/* Reading. The callback gets each event with its revision; slices point into `bytes`, documents are
 * borrowed for the call. If it returns nonzero, reading stops with that result. E_CORRUPT: the
 * bytes are no entry; events before the damage were delivered, so a fold that fails must not go on.
 * E_UNSUPPORTED: a newer build wrote the entry or an event. */
struct entry_head {
    uint64_t format;
    int64_t time_ms;
    uint64_t first_revision;
    uint32_t event_count;
};
/* Reads the head only; the events are counted, not decoded. */
int entry_peek(struct str bytes, struct entry_head *out, struct error *err);
typedef int entry_event_fn(void *ctx, const struct entry_head *head, const struct txn *txn,
                           uint64_t revision, const struct event *e);
int entry_read(struct str bytes, entry_event_fn *fn, void *ctx, struct error *err);
/* The same in two steps. The first one checks the entry and its documents, and may be done on another thread
 * than the rest; `bytes` must stay until the entry is closed. */
struct opened_entry;
int entry_open(struct opened_entry **out, struct str bytes, struct error *err);
const struct entry_head *entry_head(const struct opened_entry *e);
int entry_events(struct opened_entry *e, entry_event_fn *fn, void *ctx,
                 struct error *err); /* once */
void entry_close(struct opened_entry *e);
/* Reads only the events that `wants` accepts, and only their documents. It gets type, kind, namespace and
 * name of each. This takes a tenth of the time when few are wanted. */
typedef bool entry_wants_fn(void *ctx, const struct txn *txn, uint64_t revision,
                            const struct event *head);
int entry_find(struct str bytes, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
               struct error *err);
/* The caller that is known by this revision, if this entry holds it; else MP_END. */
struct mp entry_caller(struct str bytes, uint64_t revision);

#endif
