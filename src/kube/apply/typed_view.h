/* A view describes how server-side apply treats one value of a document: as a single value, or as a collection whose
 * members are owned separately.
 *
 * Views are derived from the schema's types (struct type in schema.h), so one implementation serves every kind. A list
 * is a map of elements identified by keys, a set of scalars, or atomic (a single value). Objects and maps are split
 * into members unless they are atomic. Where the schema has no type, the value decides: maps are split, and lists are
 * atomic. */
#pragma once

#include "kube/apply/fieldset.h"
#include "proto/codec/lookup.h"
#include "proto/schema/schema.h"

enum view_kind {
    VIEW_LEAF,    /* A scalar or an atomic value. */
    VIEW_DEDUCED, /* A value without a schema type. It is split if it is a map. */
    VIEW_STRUCT,  /* An object with the fields of `type`. */
    VIEW_MAP,     /* A map with arbitrary keys, whose values `field` describes. */
    /* A list whose elements and keys `field` describes. Without keys, it is a set. */
    VIEW_LIST,
};
struct typed_view {
    enum view_kind kind;
    const struct type *type;
    const struct field *field;
    unsigned depth; /* The number of steps from the root of the document. */
    /* The view is for field ownership, so the types and fields in atomic.tsv are leaves too. */
    bool for_owners;
};
/* Values at this depth are leaves, because managedFields must not be nested more deeply than a document may be. */
enum { VIEW_DEPTH_MAX = 40 };

/* Returns a root view in which the values in atomic.tsv, such as references and selectors, are split into fields. It is
 * used for output that people read, and by mutating policies while legacy behavior is enabled. */
struct typed_view view_root(const struct type *type);
/* Returns the root view for field managers, which own the values in atomic.tsv as a whole. */
struct typed_view view_root_for_owners(const struct type *type);
struct typed_view view_member(struct typed_view map, struct str key);
struct typed_view view_element(struct typed_view list);
/* Returns the kind of view that applies to this particular value. With VIEW_DEDUCED, only a map is split. A value that
 * does not match its schema type is a leaf. */
enum view_kind view_kind_of(struct typed_view v, struct mp value);
/* Returns whether the type of `map` declares a field with this name. */
bool view_declares(struct typed_view map, struct str key);
/* Returns whether a member (from view_member) exists whenever its object does, even if only as a zero value. */
bool view_is_always_present(struct typed_view map, struct typed_view member);
/* Returns whether the value has no members as Kubernetes would serialize it, which includes always-present fields. */
bool view_is_empty(struct typed_view v, struct mp value);
/* Returns whether the value is null where a collection is expected. Such a null says nothing about the members. */
bool view_is_null_collection(struct typed_view v, struct mp value);
/* Returns the kind of view for the old and new forms of one value, or VIEW_LEAF if their kinds differ. */
enum view_kind view_kind_of_both(struct typed_view v, struct mp before, struct mp after);
/* Returns whether two values are equal. Null equals every zero value: 0, false, "", [] and {}. */
bool view_values_equal(struct mp before, struct mp after);
/* Returns STEP_KEY if the list's elements are identified by keys, and STEP_VALUE if the list is a set. */
enum step_kind view_step_kind(struct typed_view list);
/* Returns the path step to this list element. Key fields that the element lacks take their default values. */
struct step view_element_step(struct arena *a, struct typed_view list, struct mp element);
/* Returns an index of the list's elements by the text of their steps. It keeps their order and any duplicates. */
struct lookup view_index_elements(struct arena *a, struct typed_view list, struct mp elements);
