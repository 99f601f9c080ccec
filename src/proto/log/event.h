/* Events and entries, which are the content of the log.
 *
 * An event records one change to one object. An entry is one entry of the Raft log, and holds a batch of transactions
 * that commit together. A transaction names its user, its request and the revision that caused it, and holds one or
 * more events. Every event is assigned the next revision.
 *
 * Everything is encoded as msgpack arrays. Readers skip unknown trailing elements, so that fields can be added.
 *
 *   entry = [format, time_ms, first_revision, [doc ...], [txn ...], callers, [number ...]]
 *   doc   = bin, with each document stored once, or a shorter form of it (listed_doc.h)
 *   txn   = [user, request, cause, [event ...]]                  request is bin(16) or nil
 *   event = [type, version, kind key, namespace or nil, name, payload ...]
 *
 * The payloads are listed at EVENT_TYPES. Events refer to documents by their index in the entry's list. The last two
 * elements of an entry are the list of callers (callers.h) and, for each transaction, the index of its caller or nil.
 * Both are omitted if no transaction has a caller.
 *
 * An entry from which documents have been erased has a different encoding (erased_entry.h), but the same functions read
 * it.
 *
 * An entry without events is written when a cluster is restored from a copy, or when a standby site is promoted. It
 * skips the revisions between the last event and its first_revision, because they may have been assigned after the
 * copy was made and no longer mean anything.
 *
 * A log of any age must stay readable, so never change the meaning of an existing type or field. To add a field, append
 * it to the payload as an optional element and raise the event's version in event.c. */
#pragma once

#include "base/error.h"
#include "proto/log/callers.h"
#include "proto/log/features.h"
#include "proto/object/condition.h"
#include "proto/object/object.h"

/* The event types and the numbers that represent them in the log. Optional payload elements are in brackets.
 *
 *   Type               Meaning                              Payload
 *   Created            The object was created.              body, [status], [node], [created_s], [embeds_uid],
 *                                                           [embeds_prefixed], [placed_by]
 *   Updated            The object has a new body.           body, bumps_generation
 *   StatusChanged      The object has a new status.         status, [body]
 *   Bound              The pod was bound to a node.         node
 *   DeletionRequested  The object is being deleted.         deleted_s, grace_s, [body]
 *   Removed            The object no longer exists.
 *   Unschedulable      No node fits the pod.                message, [node], which is the nominated node
 *   ConditionChanged   A condition changed.                 type, status, [reason], [message]
 *   ReplicasObserved   The replicas were counted.           status
 *   Erased             Old versions were erased. The        body, which is an erasure (erasure.h)
 *                      current object does not change.
 *   PastDropped        The oldest entries are dropped.      body (past_drop.h)
 *                      No object changes.
 *   Attributed         Audit records name the users of      body
 *                      recorded changes. No object changes.
 *
 * In a recording (recording.h), the payloads of the first six types end with the event's source, which is
 * [version, generation], followed by the UID for Created. There, an empty status without a body removes the status. */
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
    X(EVENT_PAST_DROPPED, 11, "PastDropped")                                                       \
    X(EVENT_ATTRIBUTED, 12, "Attributed")

enum event_type {
#define X(name, number, text) name = number,
    EVENT_TYPES(X)
#undef X
};
const char *event_type_name(enum event_type type);
/* Returns whether events of this type change an object. The other types change only the recorded history. */
static inline bool event_changes_object(enum event_type type)
{
    return type != EVENT_ERASED && type != EVENT_PAST_DROPPED && type != EVENT_ATTRIBUTED;
}

/* The resourceVersion and the generation that a recorded cluster gave to an object. */
struct event_source {
    uint64_t version; /* This is 0 unless the event was recorded from another cluster. */
    uint32_t generation;
};

struct event {
    enum event_type type;
    const struct kind *kind;
    struct str ns; /* The namespace. Its pointer is NULL for a cluster-scoped object. */
    struct str name;
    /* The documents of the payload. Whoever built the event owns these references. */
    struct doc *body, *status;
    /* The pod's node, or a NULL pointer if there is none. For Unschedulable, this is status.nominatedNodeName. */
    struct str node;
    /* For Created, the user who chose `node` if that was not the pod's creator. Otherwise its pointer is NULL. */
    struct str placed_by;
    /* The condition of a ConditionChanged event. Unschedulable uses only the message. */
    union condition_texts condition;
    int64_t created_s; /* For Created, the creationTimestamp. 0 means the time of the entry. */
    int64_t deleted_s; /* For DeletionRequested, the deletionTimestamp. */
    int32_t grace_s;
    bool bumps_generation;
    /* For the creation of a Job, makes the fold also write the UID that it assigns into the selector and the pod
     * template's labels. */
    bool embeds_uid;
    /* With embeds_uid, also writes those labels with the prefix "batch.kubernetes.io/". */
    bool embeds_prefixed;
    /* For Created, the object's UID. The fold derives it from the revision, unless the event has a source. */
    struct uid uid;
    struct event_source source;
    /* After an erasure, these replace the body and status of the object version that this event produces. Otherwise
     * they are NULL. If the event has a `body` or `status`, it points to the same replacement. */
    struct doc *made_body, *made_status;
};

/* One client request may change several objects, and each change has its own request ID. These IDs differ only in this
 * number of trailing bytes, which hold a big-endian counter. */
enum { REQUEST_ID_COUNTER = 3 };
struct request_id {
    unsigned char bytes[16]; /* All bytes are zero if there is no request ID. */
};

static inline bool request_id_is_given(const struct request_id *id)
{
    static const struct request_id none;
    return memcmp(id, &none, sizeof none) != 0;
}

struct txn {
    /* The user, such as "kubernetes-admin", "system:controller:replicaset" or "system:node:n1". */
    struct str user;
    struct request_id request;
    uint64_t cause; /* The revision that an actor reacted to, or 0 for a client's request. */
    /* When writing, the caller document (callers.h), or NULL if there is none. */
    struct doc *client;
    struct caller caller; /* When reading, the caller of the transaction. */
};

/* For a Created event that also placed its pod on a node, fills in the equivalent Bound event and its transaction. The
 * binding has the same revision as the creation. */
void event_binding_of(const struct event *created, struct event *binding, struct txn *txn);

/* Builds a log entry. Call entry_begin, then entry_txn and entry_event for each transaction and its events, and finally
 * entry_finish. Equal documents are written only once. The writer holds a reference to each document until the entry is
 * finished or freed. */
struct entry_writer {
    uint64_t format;   /* The entry's format (features.h). 0 means LEVEL_FIRST. */
    struct buf events; /* The transactions that have been encoded so far. */
    struct buf docs;   /* An array of struct doc *, ordered by document index. */
    /* An array of uint32_t with the indexes of the documents that are pod statuses reported by nodes. */
    struct buf statuses;
    struct map doc_index;
    size_t doc_bytes;
    uint32_t doc_count, txn_count, event_count;
    size_t txn_mark, txn_events;
    struct caller_list callers;
    struct buf caller_numbers; /* The encoded caller index, or nil, of each transaction. */
    /* The callers that earlier entries already hold. Set it before entry_finish, or leave it NULL. */
    struct callers_known *known;
    /* Chooses the documents that are stored as deltas (delta_writer.h). If it is NULL, the entry has none. */
    struct delta_writer *deltas;
};
void entry_begin(struct entry_writer *w);
/* Starts a transaction. The events that are added next belong to it. */
void entry_txn(struct entry_writer *w, const struct txn *txn);
void entry_event(struct entry_writer *w, const struct event *e);
/* Appends the encoded entry to `out`, and leaves the writer empty. */
void entry_finish(struct entry_writer *w, int64_t time_ms, uint64_t first_revision,
                  struct buf *out);
void entry_free(struct entry_writer *w);
/* Returns the approximate size of the entry so far, in bytes. */
size_t entry_size(const struct entry_writer *w);

/* The header of a log entry, as the functions that read entries return it. */
struct entry_head {
    uint64_t format;
    int64_t time_ms;
    uint64_t first_revision;
    uint32_t event_count;
};
/* Reads only the header of an entry. The events are counted but not decoded. */
int entry_peek(struct str bytes, struct entry_head *out, struct error *err);
typedef int entry_event_fn(void *ctx, const struct entry_head *head, const struct txn *txn,
                           uint64_t revision, const struct event *e);
/* Calls `fn` for each event of the entry, with its revision. Slices point into `bytes`, and documents are borrowed for
 * the duration of the call. If `fn` returns nonzero, reading stops with that result. Returns E_UNSUPPORTED if a newer
 * version wrote the entry or one of its events. Returns E_CORRUPT if the bytes are not a valid entry; the events before
 * the damage have then been delivered already, so a fold that fails must not continue.
 *
 * The functions below fail at an event whose document is a delta from an earlier entry. entry_bases.h reads those. */
MUST_CHECK int entry_read(struct str bytes, entry_event_fn *fn, void *ctx, struct error *err);
/* An entry that is read in two steps, with the same result as entry_read. entry_open validates the entry and its
 * documents, and may run on a different thread than the other calls. `bytes` must stay valid until entry_close. */
struct opened_entry;
int entry_open(struct opened_entry **out, struct str bytes, struct error *err);
const struct entry_head *entry_head(const struct opened_entry *e);
/* Calls `fn` for each event, as entry_read does. It may be called only once for an opened entry. */
int entry_events(struct opened_entry *e, entry_event_fn *fn, void *ctx, struct error *err);
void entry_close(struct opened_entry *e);
/* The filter for entry_find, which decodes only the accepted events and their documents. The filter sees the type,
 * kind, namespace and name of each event. If it accepts few events, entry_find takes a tenth of the time of
 * entry_read. */
typedef bool entry_wants_fn(void *ctx, const struct txn *txn, uint64_t revision,
                            const struct event *head);
int entry_find(struct str bytes, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
               struct error *err);
/* Returns the caller document that this revision identifies (callers.h). The type is MP_END if this entry does not hold
 * the document. */
struct mp entry_caller(struct str bytes, uint64_t revision);
