/* Which blocks of the log hold what: made from the log alone, and rebuilt when it is lost or damaged.
 *
 * A term is the hash of something that events are looked for by. Two terms can have the same hash, so a block
 * that is found may hold nothing; a block that is not found holds nothing for sure. Blocks that are not in the
 * index yet are always found, so answers are right without it, and only slower.
 *
 * The log is indexed in parts of 131,072 revisions, each a file (index_file.h) of about 1 MB. The newest
 * part is in memory until it is complete. On a full disk all files are given up. One thread. */
#ifndef LOGSHIP_HISTORY_INDEX_PAST_INDEX_H
#define LOGSHIP_HISTORY_INDEX_PAST_INDEX_H

#include "history/index/past_log.h"

typedef struct {
    uint64_t hash, also; /* blocks with either of them count; 0: there is none */
} past_term;
past_term term_of_object(const struct kind *kind, struct str ns, struct str name);
past_term term_of_created(const struct kind *kind, struct str ns,
                          struct str name); /* its creations */
past_term term_of_kind(const struct kind *kind);
past_term term_of_namespace(struct str ns);
past_term term_of_user(struct str user); /* `also`: who acted in the name of another user */
past_term term_of_request(const struct request_id *id); /* and all other changes of that request */
past_term term_of_origins(void);
/* Has no other change caused this one? Events, Leases and the IPAddresses of Services only accompany
 * others. */
bool past_is_origin(const struct txn *txn, const struct event *e);

past_term term_of_people(void); /* origins by people, also in the name of others */
/* Is this user a person or a program of theirs, and not a part of the cluster: a node, a controller, or whatever else
 * has an account in kube-system? */
bool past_is_person(struct str user);

/* May the client behind this change have used another user's name? Its caller says so. What is recorded about
 * clients names them as callers, too. */
static inline bool past_may_be_borrowed(const struct txn *txn)
{
    return txn->caller.revision && !str_is(txn->user, "system:audit");
}
/* Who made the change in the name of its user (kubectl --as); empty: nobody else. Lives until the finder's next
 * call. */
struct caller_finder;
struct str past_impersonator(struct caller_finder *f, const struct txn *txn);

/* The nearest block at or after `block`, or at or before it, that may hold all of these terms; NO_BLOCK: there is
 * none. */
uint64_t past_index_after(struct past_log *log, const past_term *terms, unsigned count,
                          uint64_t block);
uint64_t past_index_before(struct past_log *log, const past_term *terms, unsigned count,
                           uint64_t block);

/* The same as past_index_before, but ends with the first part of the log that may hold them. *found: the block may;
 * else the search goes on there. Who looks for much asks for all of it in one part before the next, whose file is
 * then read once. */
uint64_t past_index_step_before(struct past_log *log, const past_term *terms, unsigned count,
                                uint64_t block, bool *found);

struct past_index *
past_index_new(const char *dir); /* for the files; made when the first is written */
void past_index_free(struct past_index *x);
/* Indexes what was appended since. Every question begins with it. */
void past_index_follow(struct past_index *x, struct past_log *log);
/* Writes one part that has no file. False: there is none. */
bool past_index_work(struct past_index *x, struct past_log *log);

#endif
