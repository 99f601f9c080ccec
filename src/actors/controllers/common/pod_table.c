#include "actors/controllers/common/pod_table.h"

#include "base/mem.h"

void *pod_table_get(const struct pod_table *t, int64_t key)
{
    return key < 0 ? NULL : map_get(&t->rows, &key, sizeof key);
}

void *pod_table_put(struct pod_table *t, int64_t key, struct object *pod, size_t size)
{
    struct pod_row *row = pod_table_get(t, key);
    if (!row) {
        row = mem_zalloc(size);
        row->key = key;
        map_put(&t->rows, &row->key, sizeof row->key, row);
        number_set_put(&t->all, key, true);
    }
    row->object = pod;
    number_set_put(&t->unread, key, true);
    return row;
}

void pod_table_remove(struct pod_table *t, struct pod_row *row)
{
    for (unsigned i = 0; i < POD_TABLE_GROUPS; i++) pod_table_set_group(t, row, i, false);
    number_set_put(&t->all, row->key, false);
    number_set_put(&t->unread, row->key, false);
    map_del(&t->rows, &row->key, sizeof row->key);
    mem_free(row);
}

void pod_table_free(struct pod_table *t)
{
    struct pod_row *row;
    for (size_t i = 0; (row = map_next(&t->rows, &i));) mem_free(row);
    map_free(&t->rows);
    number_set_clear(&t->all);
    number_set_clear(&t->unread);
    for (unsigned i = 0; i < POD_TABLE_GROUPS; i++) number_set_clear(&t->groups[i]);
}

void pod_table_reread(struct pod_table *t, int64_t one, int64_t other)
{
    if (one == other) return;
    int64_t from = one < other ? one : other, end = one < other ? other : one;
    bool is_first = t->reread_from == t->reread_end;
    if (is_first || from < t->reread_from) t->reread_from = from;
    if (is_first || end > t->reread_end) t->reread_end = end;
}

void *pod_table_take_unread(struct pod_table *t)
{
    int64_t key = t->reread_from < t->reread_end ? number_set_ceiling(&t->all, t->reread_from) : -1;
    if (key >= 0 && key < t->reread_end) {
        t->reread_from = key + 1;
    } else {
        t->reread_from = t->reread_end;
        key = number_set_ceiling(&t->unread, 0);
    }
    number_set_put(&t->unread, key, false);
    return pod_table_get(t, key);
}

void pod_table_set_group(struct pod_table *t, struct pod_row *row, unsigned group, bool is_member)
{
    if (pod_row_is_in(row, group) == is_member) return;
    row->groups ^= 1U << group;
    number_set_put(&t->groups[group], row->key, is_member);
}

void *pod_table_next(const struct pod_table *t, unsigned group, const void *row)
{
    const struct pod_row *last = row;
    return pod_table_get(t, number_set_ceiling(&t->groups[group], last ? last->key + 1 : 0));
}

void *pod_table_previous(const struct pod_table *t, unsigned group, const void *row)
{
    const struct pod_row *last = row;
    return pod_table_get(t, number_set_floor(&t->groups[group], last ? last->key - 1 : INT64_MAX));
}
