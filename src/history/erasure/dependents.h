/* Deltas (proto/log/listed_doc.h) must not outlive their bases. An erasure therefore also lists the entries whose
 * deltas depend on an erased version, and stores the affected documents whole in every entry that it rewrites. */
#pragma once

#include "history/replay/log_documents.h"

struct erased_object {
    const struct kind *kind;
    struct str ns, name;
};

/* Appends to `revisions` the first revision, as a uint64_t, of each entry that has a delta from a document of the
 * object. It searches the entries with the revisions from `from` to `to`, which must be in the log. */
MUST_CHECK int dependents_find(struct store *s, const struct erased_object *o, uint64_t from,
                               uint64_t to, struct buf *revisions, struct error *err);
/* Appends the entry with whole documents in place of the deltas that the object's events use, those that refer to the
 * object, and those whose base is in the same entry. */
MUST_CHECK int dependents_expand(struct log_documents *documents, struct store *s,
                                 const struct record *r, const struct erased_object *o,
                                 struct buf *out, struct error *err);
