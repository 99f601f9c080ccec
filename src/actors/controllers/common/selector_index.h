/* Finds the selectors that may match an object by the object's labels, without trying each
 * selector.
 *
 * A selector that requires a label is filed under that label. The few selectors that require none
 * are always tried. So a change of a pod costs as much as it has labels, however many selectors
 * there are in its namespace. Core thread only. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_SELECTOR_INDEX_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_SELECTOR_INDEX_H

#include "base/list.h"
#include "base/map.h"
#include "kube/selector/selector.h"
#include "proto/object/object.h"

/* Many selectors may share a label such as tier=web. Once this many are filed under it, further ones are
 * filed under another label that they require. */
enum { SELECTOR_INDEX_GROUP_FULL = 32 };

struct selector_index { /* zero: empty; removing the last entry frees its memory */
    struct map groups;
};
struct selector_index_group;
struct selector_index_entry { /* embedded in what owns the selector; zero before the first put */
    struct list link;
    struct selector_index_group *group; /* NULL: not in the index */
};

/* Adds the entry, or moves it if it is in the index already. The selector must live until the entry
 * is removed. NULL selects nothing and is not added. */
void selector_index_put(struct selector_index *index, istr ns, const struct selector *selector,
                        struct selector_index_entry *entry);
void selector_index_remove(struct selector_index *index, struct selector_index_entry *entry);

/* Calls `fn` for each entry whose selector may match these labels. `fn` must not remove entries. */
typedef void selector_index_fn(void *ctx, struct selector_index_entry *entry);
void selector_index_each(const struct selector_index *index, istr ns, struct mp labels,
                         selector_index_fn *fn, void *ctx);
/* The same for an object that changed: by its old and its new labels. Entries that may match both
 * versions can come twice. Either version may be NULL. */
void selector_index_each_changed(const struct selector_index *index, const struct object *before,
                                 const struct object *after, selector_index_fn *fn, void *ctx);

#endif
