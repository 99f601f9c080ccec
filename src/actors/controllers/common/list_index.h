/* Intrusive lists by key. Each list keeps the order in which its items were added, and exists only while it has
 * items. */
#pragma once

#include "base/list.h"
#include "base/map.h"

/* A zeroed index is empty. Removing the last item frees all of its memory. */
struct list_index {
    struct map lists;
};

void list_index_add(struct list_index *index, const void *key, size_t n, struct list *link);
void list_index_remove(struct list_index *index, struct list *link);
/* Returns the head of the key's list, or NULL if it has no items. */
struct list *list_index_find(const struct list_index *index, const void *key, size_t n);
