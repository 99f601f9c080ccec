/* A view says how server-side apply treats one value of a document: as one value, or as a
 * collection whose members have owners of their own.
 *
 * Views come from the schema's types (struct type in schema.h), so one engine serves every kind. A
 * list is a map of elements identified by keys, a set of scalars, or atomic (one value). Objects
 * and maps are split into members unless they are atomic. Where the schema has no type, the value
 * decides: maps are split, lists are atomic. */
#ifndef LOGSHIP_KUBE_APPLY_TYPED_VIEW_H
#define LOGSHIP_KUBE_APPLY_TYPED_VIEW_H

#include "kube/apply/fieldset.h"
#include "proto/codec/lookup.h"
#include "proto/schema/schema.h"

enum view_kind {
    VIEW_LEAF,    /* one value */
    VIEW_DEDUCED, /* no type: the value decides */
    VIEW_STRUCT,  /* an object of `type` */
    VIEW_MAP,     /* any keys; `field` describes the values */
    VIEW_LIST,    /* `field` describes the elements and their keys; without keys they are a set */
};
struct typed_view {
    enum view_kind kind;
    const struct type *type;
    const struct field *field;
    unsigned depth;  /* steps from the root */
    bool for_owners; /* what atomic.tsv lists is one value, too */
};
/* Deeper values are leaves: managedFields must not be nested more deeply than a document may be. */
enum { VIEW_DEPTH_MAX = 40 };

/* In this view, references and selectors have separate fields. It is used for output that people read, and by mutating
 * policies while legacy behavior is enabled. */
struct typed_view view_root(const struct type *type);
/* The view for field managers, which own these as a whole. */
struct typed_view view_root_for_owners(const struct type *type);
struct typed_view view_member(struct typed_view map, struct str key);
struct typed_view view_element(struct typed_view list);
/* The kind of view for this value: VIEW_DEDUCED depends on the value, and a value that does not
 * have its type is a leaf. */
enum view_kind view_kind_of(struct typed_view v, struct mp value);
/* Whether the type of `map` declares a field with this name. */
bool view_declares(struct typed_view map, struct str key);
/* Whether a member (from view_member) exists whenever its object does, if only as a zero value. */
bool view_is_always_present(struct typed_view map, struct typed_view member);
/* Whether the value has no members in the form that Kubernetes shows. */
bool view_is_empty(struct typed_view v, struct mp value);
/* Whether the value is null in place of a collection: it then says nothing about the members. */
bool view_is_null_collection(struct typed_view v, struct mp value);
/* The kind of view for two versions of one value; VIEW_LEAF if they differ in it. */
enum view_kind view_kind_of_both(struct typed_view v, struct mp before, struct mp after);
/* Whether two values are equal. Null equals every zero value: 0, false, "", [] and {}. */
bool view_values_equal(struct mp before, struct mp after);
/* The kind of step to the elements of this list. */
enum step_kind view_step_kind(struct typed_view list);
/* The step to this element. Keys that the element lacks have the defaults of their fields. */
struct step view_element_step(struct arena *a, struct typed_view list, struct mp element);
/* The elements of a list by the texts of their steps, in their order and with duplicates. */
struct lookup view_index_elements(struct arena *a, struct typed_view list, struct mp elements);

#endif
