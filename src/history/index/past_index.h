/* The search index of the log, which records which blocks of revisions contain which events. It is derived from the log
 * alone, and is rebuilt if it is lost or damaged.
 *
 * A term is the hash of a search key, such as an object or a user. Hashes can collide, so a block that is returned may
 * have no matching event, but a block that is not returned certainly has none. Blocks that are not indexed yet are
 * always returned, so queries are correct without the index, only slower.
 *
 * The log is indexed in parts of 131,072 revisions, each in a file (index_file.h) of about 1 MB. The newest part stays
 * in memory until it is complete. Only one thread may use the index. */
#pragma once

#include "history/index/index_file.h"
#include "history/index/past_log.h"

enum { SLICE_REVISIONS = BLOCK_REVISIONS / BLOCK_SLICES };
static inline unsigned slice_of(uint64_t revision)
{
    return (revision - 1) / SLICE_REVISIONS % BLOCK_SLICES;
}
static inline uint64_t part_last_revision(uint64_t number)
{
    return block_last((number + 1) * PART_BLOCKS - 1);
}

typedef struct {
    /* A block matches if it contains either hash. A value of 0 is unused. */
    uint64_t hash, also;
} past_term;
past_term term_of_object(const struct kind *kind, struct str ns, struct str name);
/* Matches only the events that created the object. */
past_term term_of_created(const struct kind *kind, struct str ns, struct str name);
/* Matches the object's events except those that only replace its status. It exists for the kinds that write many
 * statuses after each change by a person. */
past_term term_of_body(const struct kind *kind, struct str ns, struct str name);
static inline bool kind_has_body_term(const struct kind *kind)
{
    return kind == kind_deployment || kind == kind_statefulset || kind == kind_daemonset;
}
past_term term_of_kind(const struct kind *kind);
past_term term_of_namespace(struct str ns);
/* Narrows the term of a kind, of a person, of people or of origins to a namespace, unless that is empty. */
past_term term_within(past_term t, struct str ns);
/* Matches the user's changes. Its `also` hash matches those made while impersonating another user. */
past_term term_of_user(struct str user);
/* Matches all changes that were made by the same client request as this ID. */
past_term term_of_request(const struct request_id *id);
past_term term_of_origins(void);
/* Returns whether the change is an origin, meaning that no other change caused it. Changes to Events, Leases and the
 * IPAddresses of Services only accompany other changes, and are never origins. */
bool past_is_origin(const struct txn *txn, const struct event *e);

/* Matches the origins made by people, including people who impersonated another user. */
past_term term_of_people(void);
/* Returns whether the user is a person or a person's program, rather than a cluster component such as a node, a
 * controller or any other service account in kube-system except that of Argo CD. */
bool past_is_person(struct str user);

/* Returns whether the client behind this change may have impersonated the user, in which case the caller document has
 * its real name. Audit records also name a client as their caller, but that is not impersonation. */
static inline bool past_may_be_impersonated(const struct txn *txn)
{
    return txn->caller.revision && !str_is(txn->user, "system:audit");
}
/* Returns who made the change while impersonating the transaction's user (kubectl --as), or an empty string if nobody
 * did. The result is valid until the next call with the same finder. */
struct caller_finder;
struct str past_impersonator(struct caller_finder *f, const struct txn *txn);

/* These return the nearest block at or after `block`, or at or before it, that may contain all of the terms. They
 * return NO_BLOCK if there is none. */
uint64_t past_index_after(struct past_log *log, const past_term *terms, unsigned count,
                          uint64_t block);
uint64_t past_index_before(struct past_log *log, const past_term *terms, unsigned count,
                           uint64_t block);

/* Works like past_index_before, but searches only the first part of the log that may contain the terms. If *found is
 * set, the result is final. Otherwise the caller continues the search from the returned block. A caller with many
 * searches runs them all in one part before it moves to the next, so that each index file is read only once. */
uint64_t past_index_step_before(struct past_log *log, const past_term *terms, unsigned count,
                                uint64_t block, bool *found);

/* Returns the slices of one part that may contain all of the terms. */
struct block_set past_index_find(struct past_log *log, const past_term *terms, unsigned count,
                                 uint64_t part);
/* Works like past_log_read within one part, but reads only these slices. The callbacks may add later ones. */
MUST_CHECK int past_slices_read(struct past_log *log, const struct block_set *slices, uint64_t from,
                                uint64_t to, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                                struct error *err);
/* Works like past_log_read, but reads only the slices that may contain all of the terms. */
MUST_CHECK int past_index_read(struct past_log *log, const past_term *terms, unsigned count,
                               uint64_t from, uint64_t to, entry_wants_fn *wants,
                               entry_event_fn *fn, void *ctx, struct error *err);

/* `dir` holds the index files, and is created on the first write. */
struct past_index *past_index_new(const char *dir);
void past_index_free(struct past_index *x);
/* Indexes the entries that were appended since the last call. Every query starts with this call. */
void past_index_follow(struct past_index *x, struct past_log *log);
/* Writes one missing index file, and returns whether there may be more to write. */
bool past_index_work(struct past_index *x, struct past_log *log);
/* Deletes all files of the index, including vitals and summaries, if their space is needed (store/room.h). */
void past_index_give_way(struct past_index *x, struct past_log *log);
