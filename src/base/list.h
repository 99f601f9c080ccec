/* An intrusive doubly linked list. The caller embeds a `struct list` in each item, so the list allocates nothing. The
 * head of an empty list points to itself. */
#pragma once

#include "base/mem.h"
#include "base/work.h"

struct list {
    struct list *next, *prev;
};

static inline void list_init(struct list *l)
{
    l->next = l->prev = l;
}
static inline bool list_empty(const struct list *l)
{
    return l->next == l;
}
/* Appends the node at the tail. */
static inline void list_push(struct list *head, struct list *node)
{
    node->prev = head->prev;
    node->next = head;
    head->prev->next = node;
    head->prev = node;
}
/* Unlinks the node. This is also safe for a node that is not linked, as after list_init or list_remove. */
static inline void list_remove(struct list *node)
{
    node->prev->next = node->next;
    node->next->prev = node->prev;
    list_init(node);
}
/* Removes and returns the first node, or NULL if empty. */
static inline struct list *list_shift(struct list *head)
{
    if (list_empty(head)) return NULL;
    struct list *first = head->next;
    /* The analyzer's warning here is a false positive, because callers free nodes only after list_remove has unlinked
     * them. */
    list_remove(first); // NOLINT(clang-analyzer-unix.Malloc)
    return first;
}
static inline struct list *list_advance(const struct list *node)
{
    work_add(WORK_STEP / 2);
    return node->next;
}
#define list_each(it, head)                                                                        \
    for (struct list *it = (head)->next; it != (head); it = list_advance(it))
/* Iterates like list_each, but allows the loop body to remove `it`. */
#define list_each_safe(it, head)                                                                   \
    for (struct list *it = (head)->next, *it##_next = it->next; it != (head);                      \
         it = it##_next, it##_next = list_advance(it))
