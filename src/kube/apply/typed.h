/* The operations of server-side apply on whole documents: listing their fields, comparing, merging, and removing
 * fields. The schema determines which values have members that are owned separately, and how list elements are matched
 * (typed_view.h). */
#pragma once

#include "kube/apply/typed_view.h"

/* Computes the set of all fields in a document. If two elements of a list have the same keys, returns E_INVALID with an
 * error that names them. */
int typed_fields(struct arena *a, const struct type *type, struct mp doc, struct fieldset *out,
                 struct error *err);
/* Like typed_fields, but for a stored document, in which list elements with the same keys count as one value. */
struct fieldset typed_fields_stored(struct arena *a, const struct type *type, struct mp doc);
/* Returns the set plus every declared field that has members below it. For example, `livenessProbe` is added for
 * `livenessProbe.periodSeconds`. */
struct fieldset typed_with_parents(struct arena *a, const struct type *type,
                                   const struct fieldset *set);
/* Replaces the members below each atomic value with that value itself. A set has such members if it was stored before
 * the schema made the value atomic. The set is modified in place. */
void typed_collapse_atomic(const struct type *type, struct fieldset *set);

/* typed_compare returns the differences between two documents as one tree whose nodes have these marks. If `before` is
 * MP_END, every field counts as added. */
enum { CHANGE_ADDED = 1, CHANGE_MODIFIED = 2, CHANGE_REMOVED = 4 };
struct fieldset typed_compare(struct arena *a, const struct type *type, struct mp before,
                              struct mp after);

/* Appends `live` with all values of `config` merged into it. List elements that are in `config` appear in its order,
 * and the other elements keep their positions among them as far as possible. */
void typed_merge(struct typed_view root, struct mp live, struct mp config, struct buf *out);

/* Selects whether an object or list becomes null or stays empty when its last member is removed. */
enum emptied_form { EMPTIED_IS_NULL, EMPTIED_STAYS };
/* Appends the document without the members of `set` and everything below them. */
void typed_remove(const struct type *type, struct mp doc, const struct fieldset *set,
                  enum emptied_form emptied, struct buf *out);
/* Reads FieldsV1, but leaves the subtrees unparsed that `touched` does not enter. The result may only be written, or be
 * combined with subsets of `touched`. Returns false unless the input is in canonical form and has nothing for
 * typed_collapse_atomic to do; the caller must then use fieldset_read. */
MUST_CHECK bool typed_read_touched(struct arena *a, const struct type *type, struct mp fields,
                                   const struct fieldset *touched, struct fieldset *out);
