/* Splits the body of a pod, so that pods share its large parts even if their metadata differs.
 *
 * The spec and the field sets in metadata.managedFields are nine tenths of a typical body, and are equal for all pods
 * of an application. In a split document, each of them is an interned document of its own, called a part. The rest is
 * the outline, in which a placeholder (MP_HOLE) stands for each part.
 *
 * Splitting exists only in memory. A split document has the same content, length and digest as the whole one, and all
 * functions of doc.h accept it. */
#pragma once

#include "proto/object/doc.h"

/* The parts of a body are its spec and the field sets of its first seven managers. */
enum { DOC_PARTS_MAX = 8, DOC_PIECES_MAX = 2 * DOC_PARTS_MAX + 1 };

/* Works like docs_intern for the body of a pod, but returns a split document unless the body is small or erased. */
struct doc *docs_intern_pod(struct docs *table, struct doc *body);
/* Applies docs_intern_pod to a body that is in the index, and replaces the indexed document with the result, so that
 * the whole bodies are not all in memory while a keyframe is loaded. */
struct doc *doc_index_intern_pod(struct doc_index *x, struct docs *table, struct doc *body);

/* Returns a new split document with the content of `body`, if that is valid and has exactly the parts of `sibling`.
 * Returns NULL otherwise. `body` need not have been validated, and its parts are compared instead of parsed. */
struct doc *doc_split_like(const struct doc *body, const struct doc *sibling);

/* Returns a new split document, which is `body` with the spec of `other`. Both must be split, and `other` must be in
 * the table. The result has the table's parts, even if `body` was split by another thread. */
struct doc *doc_split_with_spec(struct docs *table, const struct doc *body,
                                const struct doc *other);
/* Works like edit_doc for a field of the metadata other than managedFields. If `body` is split and already has the
 * field, the result is split too, and has the same parts. */
struct doc *doc_edit_metadata(const struct doc *body, const char *path, struct str value);

/* Returns the document's outline. That is its root if it is not split. */
struct mp doc_outline(const struct doc *d);
/* Returns a borrowed pointer to the part for the placeholder with this number. */
struct doc *doc_part(const struct doc *d, unsigned number);
/* Returns a borrowed pointer to the part that holds the spec, or NULL if the document is not split. Bodies with equal
 * specs return the same pointer, so it can be the key for caching what is derived from a spec. */
struct doc *doc_spec_part(const struct doc *d);
/* Stores the slices whose concatenation is the document's content in `out`, and returns their number. */
size_t doc_pieces(const struct doc *d, struct digest_part out[DOC_PIECES_MAX]);
/* Returns bytes that identify the content for as long as the document exists, without joining it. Documents with equal
 * identities are equal. */
struct str doc_identity(const struct doc *d);
/* Returns whether the document holds a joined copy of itself (see doc_root). */
bool doc_is_joined(const struct doc *d);

/* These two functions are for doc.c. They implement doc_path for a split document, and release its parts and its joined
 * copy when it is freed. */
struct mp doc_split_path(const struct doc *d, const char *dotted);
void doc_split_release(struct doc *d);
