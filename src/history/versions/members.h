/* Splits a value into members, which are the parts that have their own history: the fields of a map, and the elements
 * of a list that the schema identifies by key or by value (typed_view.h). Any other value is a single piece. These
 * functions do no I/O. */
#pragma once

#include "kube/apply/typed_view.h"
#include "proto/codec/lookup.h"

enum members_shape { MEMBERS_NONE, MEMBERS_OF_MAP, MEMBERS_OF_LIST };

struct members {
    /* The members by name. A field's name is its key, and an element's name is its path step, such as "[name=web]". A
     * second element with the same keys is "[name=web]#2". */
    struct lookup all;
    struct arena *steps;
};

/* Returns the view of a whole object. `type` is its schema, or NULL if unknown. */
struct typed_view members_root(const struct type *type);
enum members_shape members_shape(struct typed_view v, struct mp value);
struct members members_of(struct typed_view v, struct mp value);
void members_free(struct members *m);
#define members_auto __attribute__((cleanup(members_free)))

/* Appends the member's step to `path`, in the format of difference.h, and returns the member's view. */
struct typed_view members_enter(struct typed_view v, enum members_shape shape, struct str key,
                                struct buf *path);

/* Returns whether the values are equal or both missing. */
bool values_same(struct mp a, struct mp b);
/* Returns whether the value is this text, or contains it as a string at any depth. */
bool value_mentions(struct mp value, struct str text);
