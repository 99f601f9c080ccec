/* Sets of paths in a document, such as the fields that a manager owns. Their JSON form is FieldsV1.
 *
 * A set is a tree in which each node is one step of a path. A step is a field or map key (f:name), or a list element
 * identified by its keys (k:{"name":"a"}), its value (v:"x") or its index (i:0). A node may be a member itself, meaning
 * that the path ending there is in the set. It may also have members below it, or both.
 *
 * Sets are allocated in an arena and are immutable once built, so they share subtrees. Their strings point into the
 * arena or into the source document, which must live as long as the set. */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct fieldset_node;
struct fieldset {
    /* The top-level nodes, sorted by step and without duplicates. */
    struct fieldset_node *nodes;
    uint32_t count, cap;
};

enum step_kind { STEP_FIELD = 'f', STEP_KEY = 'k', STEP_VALUE = 'v', STEP_INDEX = 'i' };
struct step {
    enum step_kind kind;
    /* The part after the colon in FieldsV1. For STEP_KEY and STEP_VALUE, it is canonical JSON. */
    struct str text;
};
/* As in Kubernetes, fields come first, then keys, values and indexes. Only the order among keys differs from that of
 * Kubernetes. */
static inline int step_order(struct step a, struct step b)
{
    static const char rank[256] = {['f'] = 0, ['k'] = 1, ['v'] = 2, ['i'] = 3};
    if (a.kind != b.kind) return rank[(unsigned char)a.kind] - rank[(unsigned char)b.kind];
    int order = a.text.n && b.text.n ? (unsigned char)*a.text.p - (unsigned char)*b.text.p : 0;
    return order ? order : str_cmp(a.text, b.text);
}
struct step_field { /* One field of a list element's key. */
    struct str name;
    struct mp value;
};
/* Returns the step to the list element with these key fields. It sorts `fields` in place. */
struct step step_of_key(struct arena *a, struct step_field *fields, uint32_t count);
struct step step_of_value(struct arena *a, struct mp value);
struct step step_of_index(struct arena *a, uint32_t index);
/* Appends the step as error messages show it: .image, [name="a"], [="x"] or [0]. */
void step_format(struct step step, struct buf *out);
/* Appends the step as a FieldsV1 key, encoded as a msgpack string. */
void step_write(struct step step, struct buf *out);

/* A node is a member if any bit of its marks is set. Ordinary sets, such as those read from FieldsV1, use this bit.
 * typed_compare (typed.h) keeps several sets in one tree, with one bit for each. */
enum { FIELDSET_MEMBER = 1 };

struct fieldset_node {
    struct step step;
    /* The membership bits, or 0 if the node is not a member and only leads to members. */
    uint8_t marks;
    struct fieldset children;
    /* The FieldsV1 of a subtree that typed_read_touched left unparsed, or NULL. The node then stands for the subtree
     * as a member without children. */
    const struct str *unparsed;
};

/* Adds a step to a set under construction. Steps may be added in any order and more than once; call fieldset_finish at
 * the end. The returned node is valid until the next one is added to the same set. */
struct fieldset_node *fieldset_add(struct arena *a, struct fieldset *s, struct step step);
/* Makes room for this number of steps in a new set, so that it need not grow. */
void fieldset_reserve(struct arena *a, struct fieldset *s, uint32_t count);
/* Completes a set: it sorts the tree, merges equal steps, and drops nodes that lead to no member. */
void fieldset_finish(struct arena *a, struct fieldset *s);

/* Returns a set whose only member is the given dot-separated path, such as "spec.replicas". */
struct fieldset fieldset_of_path(struct arena *a, struct str path);

/* These functions convert from and to FieldsV1. fieldset_read returns E_INVALID if `fields` is not valid FieldsV1. */
MUST_CHECK int fieldset_read(struct arena *a, struct mp fields, struct fieldset *out,
                             struct error *err);
/* Parses one key of FieldsV1 other than ".". The step may point into `key`. */
MUST_CHECK int step_read(struct arena *a, struct str key, struct step *out, struct error *err);
void fieldset_write(const struct fieldset *s, struct buf *out);

enum fieldset_op { FIELDSET_UNION, FIELDSET_DIFFERENCE, FIELDSET_INTERSECTION };
struct fieldset fieldset_combine(struct arena *a, enum fieldset_op op, const struct fieldset *x,
                                 const struct fieldset *y);
/* Returns x without the members of y and without everything below those members. */
struct fieldset fieldset_without(struct arena *a, const struct fieldset *x,
                                 const struct fieldset *y);
/* Returns the set of the members that have any of these marks. */
struct fieldset fieldset_select(struct arena *a, const struct fieldset *s, uint8_t marks);
bool fieldset_equal(const struct fieldset *x, const struct fieldset *y);
static inline bool fieldset_empty(const struct fieldset *s)
{
    return s->count == 0;
}
/* Returns the top-level node for this step, or NULL if there is none. */
const struct fieldset_node *fieldset_find(const struct fieldset *s, struct step step);

/* fieldset_each calls `visit` for each member, with its path as error messages show it:
 * .spec.containers[name="a"].image. As in Kubernetes, the members of one level come before those below it. */
typedef void fieldset_visit_fn(void *ctx, struct str path);
void fieldset_each(const struct fieldset *s, fieldset_visit_fn *visit, void *ctx);
