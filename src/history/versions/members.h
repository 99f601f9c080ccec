/* The parts of a value that have a history of their own: the fields of a map, and the elements of a list that the
 * schema identifies by keys or by value (typed_view.h). Any other value is one piece. Pure. */
#ifndef LOGSHIP_HISTORY_VERSIONS_MEMBERS_H
#define LOGSHIP_HISTORY_VERSIONS_MEMBERS_H

#include "kube/apply/typed_view.h"
#include "proto/codec/lookup.h"

enum members_shape { MEMBERS_NONE, MEMBERS_OF_MAP, MEMBERS_OF_LIST };

struct members {
    /* A field by its key; an element by its step in a path, "[name=web]". Of elements with the same keys, the second
     * is "[name=web]#2". */
    struct lookup all;
    struct arena *steps;
};

/* `type` NULL: unknown. */
struct typed_view members_root(const struct type *type);
enum members_shape members_shape(struct typed_view v, struct mp value);
struct members members_of(struct typed_view v, struct mp value);
void members_free(struct members *m);
#define members_auto __attribute__((cleanup(members_free)))

/* Appends the step to a member to the path, which is written as in difference.h; returns the member's view. */
struct typed_view members_enter(struct typed_view v, enum members_shape shape, struct str key,
                                struct buf *path);

/* Are they equal, or both missing? */
bool values_same(struct mp a, struct mp b);

#endif
