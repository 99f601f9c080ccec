/* Sets of paths in a document, such as the fields that a manager owns. FieldsV1 is their JSON form.
 *
 * A set is a tree. A node is one step of a path: a field or key of a map (f:name), or an element of
 * a list, identified by its keys (k:{"name":"a"}), its value (v:"x") or its index (i:0). A node may
 * be a member itself (the path that ends there is in the set), have members below it, or both.
 *
 * Sets live in an arena and are immutable once built, so they share subtrees. Their texts point
 * into the arena or into the document, which must live as long. */
#ifndef LOGSHIP_KUBE_APPLY_FIELDSET_H
#define LOGSHIP_KUBE_APPLY_FIELDSET_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct fieldset_node;
struct fieldset {
    struct fieldset_node *nodes; /* sorted by step, each step once */
    uint32_t count, cap;
};

enum step_kind { STEP_FIELD = 'f', STEP_KEY = 'k', STEP_VALUE = 'v', STEP_INDEX = 'i' };
struct step {
    enum step_kind kind;
    struct str text; /* the part after the colon; for keys and values canonical JSON */
};
struct step_field { /* one field of a list element's key */
    struct str name;
    struct mp value;
};
/* Sorts `fields` in place. */
struct step step_of_key(struct arena *a, struct step_field *fields, uint32_t count);
struct step step_of_value(struct arena *a, struct mp value);
struct step step_of_index(struct arena *a, uint32_t index);
/* Appends the step in the form of error messages: .image, [name="a"], [="x"], [0]. */
void step_format(struct step step, struct buf *out);
/* Appends the step as a key of FieldsV1, in msgpack. */
void step_write(struct step step, struct buf *out);

/* A node is a member if any bit of its marks is set. Sets read from FieldsV1 use this bit; a
 * comparison keeps several sets in one tree, one bit for each (typed.h). */
enum { FIELDSET_MEMBER = 1 };

struct fieldset_node {
    struct step step;
    uint8_t marks; /* 0: no member itself, only on the path to members */
    struct fieldset children;
};

/* To build a set, add steps in any order, even twice, and finish it. The returned node is valid
 * until the next one is added to the same set. */
struct fieldset_node *fieldset_add(struct arena *a, struct fieldset *s, struct step step);
/* Sorts the tree, merges equal steps, and drops nodes that lead to no member. */
void fieldset_finish(struct arena *a, struct fieldset *s);

/* Returns the set with one member, whose fields are separated by dots: "spec.replicas". */
struct fieldset fieldset_of_path(struct arena *a, struct str path);

/* Conversion from and to FieldsV1. E_INVALID: `fields` does not have this form. */
int fieldset_read(struct arena *a, struct mp fields, struct fieldset *out, struct error *err);
void fieldset_write(const struct fieldset *s, struct buf *out);

enum fieldset_op { FIELDSET_UNION, FIELDSET_DIFFERENCE, FIELDSET_INTERSECTION };
struct fieldset fieldset_combine(struct arena *a, enum fieldset_op op, const struct fieldset *x,
                                 const struct fieldset *y);
/* x without the members of y and everything below them. */
struct fieldset fieldset_without(struct arena *a, const struct fieldset *x,
                                 const struct fieldset *y);
/* The members that have any of these marks. */
struct fieldset fieldset_select(struct arena *a, const struct fieldset *s, uint8_t marks);
bool fieldset_equal(const struct fieldset *x, const struct fieldset *y);
static inline bool fieldset_empty(const struct fieldset *s)
{
    return s->count == 0;
}
/* The node of this step at the top of the set, or NULL. */
const struct fieldset_node *fieldset_find(const struct fieldset *s, struct step step);

/* Calls `visit` for each member, with its path as in error messages:
 * .spec.containers[name="a"].image. As in Kubernetes, the members of a level come before those below. */
typedef void fieldset_visit_fn(void *ctx, struct str path);
void fieldset_each(const struct fieldset *s, fieldset_visit_fn *visit, void *ctx);

#endif
