/* An index of label selectors. It finds the selectors that may match an object's labels without testing every selector.
 *
 * A selector is stored under the one of its required labels that the fewest selectors are stored under, so a label that
 * thousands of them share finds only a few. Selectors that require no label are always tested. The cost of a pod change
 * therefore depends on the number of its labels, and not on the number of selectors in its namespace. Only the core
 * thread may use the index. */
#pragma once

#include "base/list.h"
#include "base/map.h"
#include "kube/selector/selector.h"
#include "proto/object/object.h"

/* A zeroed index is empty. Removing the last entry frees all of its memory. */
struct selector_index {
    struct map groups;
    size_t key_groups; /* The number of groups for a key with any value. */
};
/* The entry is embedded in the struct that owns the selector, and must be zeroed before the first
 * selector_index_put. */
struct selector_index_entry {
    /* One link for each value that the chosen label may have, or NULL if the entry is not in the index. */
    struct selector_index_link *links;
    size_t link_count;
};

/* Adds the entry, or moves it if it is already in the index. The selector must stay valid until the entry is removed. A
 * NULL selector matches nothing, so its entry is left out of the index. */
void selector_index_put(struct selector_index *index, istr ns, const struct selector *selector,
                        struct selector_index_entry *entry);
void selector_index_remove(struct selector_index *index, struct selector_index_entry *entry);

/* selector_index_each calls `fn` for each entry whose selector may match the labels. `fn` must not remove entries. */
typedef void selector_index_fn(void *ctx, struct selector_index_entry *entry);
void selector_index_each(const struct selector_index *index, istr ns, struct mp labels,
                         selector_index_fn *fn, void *ctx);
/* Calls `fn` for each entry whose selector may match the old or the new labels of a changed object. An entry that may
 * match both versions can be visited twice. Either version may be NULL. */
void selector_index_each_changed(const struct selector_index *index, const struct object *before,
                                 const struct object *after, selector_index_fn *fn, void *ctx);
