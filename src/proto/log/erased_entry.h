/* An entry of the log after documents in it were erased (erasure.h):
 *
 *   [format, chain, entry, versions, head]
 *   versions = [[revision, body or nil, status or nil] ...]        documents as doc_store writes them; of a body
 *                                                                  that has expired, [digest]
 *
 * `entry` is the entry as it was, with {} in place of the documents that no event needs any more. An event
 * makes the version that its revision has in `versions`: an erased document cannot be folded, nor can what
 * was made from one. `chain` is what the hash chain of the log had after the original entry, so the next
 * record still continues it (store/log/record.h). `head` is the last revision before the erasure was asked for: in a
 * log that was cut later on, it says where the record of the erasure is missing.
 *
 * Readers of entries (event.h) take both forms. Builds that know only older formats of the log refuse it by its
 * format. */
#ifndef LOGSHIP_PROTO_LOG_ERASED_ENTRY_H
#define LOGSHIP_PROTO_LOG_ERASED_ENTRY_H

#include "base/error.h"
#include "proto/object/doc.h"

#define ERASED_ANNOTATION "past.logship/erased"

/* What stands for a body that --keep-past has let expire: a new reference. */
struct doc *expired_body(const struct digest *was);
bool body_has_expired(const struct doc *body);
/* A document of `versions`: a new reference. NULL: it is nil, or damaged. */
struct doc *erased_version_doc(struct mp v);

/* NULL: no such entry. Looks at its first bytes only. */
const struct digest *erased_entry_chain(struct str bytes, struct digest *out);

struct erased_entry {
    struct str entry;
    struct mp versions;
    uint64_t head;
};
/* False: no such entry, or a damaged one. */
bool erased_entry_open(struct str bytes, struct erased_entry *out);

/* What an event makes of its object, where that cannot be folded. NULL: as the fold has it. */
struct erased_version {
    uint64_t revision;
    struct doc *body, *status;
};

/* Appends the entry with these versions, by ascending revisions; it may have been rewritten before. `chain`: that
 * of the log after it. */
int erased_entry_write(struct str bytes, const struct digest *chain, uint64_t head,
                       const struct erased_version *versions, size_t count, struct buf *out,
                       struct error *err);
/* The same, and a document that several events share also goes when the others have lost it in earlier erasures. */
int erased_entry_write_shared(struct str bytes, const struct digest *chain, uint64_t head,
                              const struct erased_version *versions, size_t count, struct buf *out,
                              struct error *err);

#endif
