/* Operations of server-side apply on whole documents: their set of fields, comparison, merge, and
 * removal of fields. The schema decides which values have members with owners of their own, and how
 * elements of lists are matched (typed_view.h). */
#ifndef LOGSHIP_KUBE_APPLY_TYPED_H
#define LOGSHIP_KUBE_APPLY_TYPED_H

#include "kube/apply/typed_view.h"

/* The set of all fields in a document. E_INVALID: two elements of a list have the same keys; the
 * error names them. */
int typed_fields(struct arena *a, const struct type *type, struct mp doc, struct fieldset *out,
                 struct error *err);
/* The same for a stored document, in which elements with the same keys count as one value. */
struct fieldset typed_fields_stored(struct arena *a, const struct type *type, struct mp doc);
/* Returns the set with the declared fields that have members below them, such as `livenessProbe`
 * for `livenessProbe.periodSeconds`. */
struct fieldset typed_with_parents(struct arena *a, const struct type *type,
                                   const struct fieldset *set);
/* Replaces the members below an atomic value with that value. A set has such members if it was
 * stored before the schema made the value atomic. Changes the set in place. */
void typed_collapse_atomic(const struct type *type, struct fieldset *set);

/* The differences between two documents, in one tree with these marks. If `before` is MP_END, all
 * is added. */
enum { CHANGE_ADDED = 1, CHANGE_MODIFIED = 2, CHANGE_REMOVED = 4 };
struct fieldset typed_compare(struct arena *a, const struct type *type, struct mp before,
                              struct mp after);

/* Appends `live` with all values of `config` set in it. The elements of a list in `config` get its
 * order, and the other elements keep their places among them as far as that allows. */
void typed_merge(struct typed_view root, struct mp live, struct mp config, struct buf *out);

/* What becomes of an object or list whose last member is removed. */
enum emptied_form { EMPTIED_IS_NULL, EMPTIED_STAYS };
/* Appends the document without the members of `set` and everything below them. */
void typed_remove(const struct type *type, struct mp doc, const struct fieldset *set,
                  enum emptied_form emptied, struct buf *out);

#endif
