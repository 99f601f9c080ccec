/* Finds the value that each part of an object had before an update, guided by the object's schema. A field is matched
 * by its name, and an item of a list with x-kubernetes-list-type "map" by its keys. Items of any other list have no
 * previous value. These functions do no I/O. */
#pragma once

#include "base/map.h"
#include "kube/structural/structural.h"

/* An index of the fields or items that one map or list had before the update. */
struct previous {
    const struct structural *schema;
    struct map parts;
    struct arena *memory;
};

/* Builds the index from `old`, the map or list before the update, or MP_END if there was none. Free it with
 * previous_end. */
void previous_begin(struct previous *p, const struct structural *schema, struct mp old);
/* Returns the previous value of the field or item at `part`, an iterator over the new map or list. Returns MP_END if
 * there was none. */
struct mp previous_of(const struct previous *p, const struct mp_iter *part);
void previous_end(struct previous *p);

/* Returns whether an update leaves a value unchanged. The order of a list of type map does not count. `schema` may be
 * NULL. */
bool previous_is_same(const struct structural *schema, struct mp value, struct mp old);
/* Compares two objects while ignoring their metadata. An object that already violates a rule at its root is excused if
 * this holds, so that it can still get labels and lose its finalizers. */
bool previous_has_same_content(const struct structural *s, struct mp object, struct mp old);
