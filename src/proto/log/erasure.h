/* An erasure: which old values of an object were erased for good, by whose request. It is the body of the event
 * Erased, and every master carries it out on its own files (history/erasure).
 *
 *   {by, time, after, head, documents, [fields], [others], [shared], entries: [[index, digest, versions] ...]}
 *   versions = [[revision, body, status] ...]
 *
 * It names each entry of the log that changes, with the digest of its new bytes. So the chain, which holds the
 * erasure, proves them too. `body` and `status` are the digest of a document that is erased, or nil. `others`:
 * digests of erased documents that only keyframes hold, since the log begins later.
 *
 * Of an erased body stay what names its type and an annotation that says who erased it; with `fields`, all but
 * these fields. A digest proves what the document was, but does not tell it. Who knows all the rest of a
 * document can try short values, though.
 *
 * Events of one entry share equal documents, as the pods of a ReplicaSet do. With `shared: true` such a document goes
 * with the last of its objects. Earlier builds keep it, so this is written only when all masters know it.
 *
 * --keep-past erases the bodies of Events and Leases that have expired, of many objects at once. Such an erasure has
 * `expired: true`, and its `versions` are bare revisions: each of these events loses its body. */
#ifndef LOGSHIP_PROTO_LOG_ERASURE_H
#define LOGSHIP_PROTO_LOG_ERASURE_H

#include "proto/log/erased_entry.h"

#define ERASED_VALUE "(erased)"

struct erasure {
    struct str by, time; /* the user, and when it was asked for, as text */
    uint64_t after;      /* the revision of the erasure before; 0: none */
    uint64_t head;       /* the last revision when it was asked for */
    uint64_t documents;  /* how many were erased */
    struct mp fields;    /* MP_END: the whole documents */
    bool expired, shared;
    struct mp others;
    struct mp entries; /* see erasure_entry_read */
};
bool erasure_read(const struct doc *body, struct erasure *out);

struct erasure_entry {
    uint64_t index;
    struct digest digest; /* of its new bytes */
    struct mp versions;
};
bool erasure_entry_read(struct mp v, struct erasure_entry *out);

/* What stays of a document: a new reference. */
struct doc *erasure_keep_body(const struct erasure *e, const struct doc *body);
struct doc *erasure_keep_status(const struct doc *status);

bool erased_wholly(const struct doc *d); /* nothing is left that could be erased */

/* Appends the entry without the documents that the versions name. `chain`: that of the log after it. */
int erasure_apply(const struct erasure *e, struct mp versions, struct str entry,
                  const struct digest *chain, struct buf *out, struct error *err);

/* Appends the values of a field, in lists of every element. A dot may also be part of a key. */
void field_values(struct mp document, struct str path, struct buf *out);

#endif
