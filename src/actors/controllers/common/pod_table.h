/* The pods of one owner, sorted into groups that the controller defines, such as "ready" or "outdated".
 *
 * Each pod has a row with a numeric key. A change of the pod only marks its row as unread. When the owner is
 * reconciled, the controller reads the marked rows and assigns their groups. It can then count a group, or walk it in
 * the order of the keys, without touching the other pods. */
#pragma once

#include "actors/controllers/common/number_set.h"
#include "base/map.h"

enum { POD_TABLE_GROUPS = 12 };

struct pod_row { /* This is the first member of the controller's own struct for a pod. */
    int64_t key;
    struct object *object; /* The current version of the pod, borrowed from the world. */
    unsigned groups;       /* Bit k is set if the pod is in group k. */
};

struct pod_table {   /* A zeroed table is empty. */
    struct map rows; /* Maps a key to its struct pod_row. */
    struct number_set all, unread, groups[POD_TABLE_GROUPS];
    /* The rows with reread_from <= key < reread_end are unread as well. */
    int64_t reread_from, reread_end;
};

/* Stores the pod and marks its row as unread. A new row has `size` zeroed bytes. */
void *pod_table_put(struct pod_table *t, int64_t key, struct object *pod, size_t size);
void pod_table_remove(struct pod_table *t, struct pod_row *row);
void pod_table_free(struct pod_table *t);

/* Marks the rows between two keys as unread, excluding the higher key. It takes constant time. */
void pod_table_reread(struct pod_table *t, int64_t one, int64_t other);
/* Returns an unread row and removes its mark, or returns NULL if all rows have been read. */
void *pod_table_take_unread(struct pod_table *t);
void pod_table_set_group(struct pod_table *t, struct pod_row *row, unsigned group, bool is_member);

/* Returns the row with this key, or NULL. */
void *pod_table_get(const struct pod_table *t, int64_t key);
/* These functions walk a group upward or downward. They start if `row` is NULL, and return NULL at the end. */
void *pod_table_next(const struct pod_table *t, unsigned group, const void *row);
void *pod_table_previous(const struct pod_table *t, unsigned group, const void *row);

static inline int64_t pod_table_count(const struct pod_table *t, unsigned group)
{
    return t->groups[group].count;
}

static inline bool pod_row_is_in(const struct pod_row *row, unsigned group)
{
    return row->groups >> group & 1;
}
