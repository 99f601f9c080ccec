#include "actors/controllers/common/list_index.h"

#include <string.h>

struct keyed_list {
    struct list head;
    size_t key_len;
    char key[];
};

void list_index_add(struct list_index *index, const void *key, size_t n, struct list *link)
{
    struct keyed_list *l = map_get(&index->lists, key, n);
    if (!l) {
        l = mem_alloc(sizeof *l + n);
        list_init(&l->head);
        l->key_len = n;
        memcpy(l->key, key, n);
        map_put(&index->lists, l->key, n, l);
    }
    list_push(&l->head, link);
}

void list_index_remove(struct list_index *index, struct list *link)
{
    struct list *neighbor = link->next;
    list_remove(link);
    if (!list_empty(neighbor)) return;
    /* The only neighbor of the last item is the head. */
    struct keyed_list *l = container_of(neighbor, struct keyed_list, head);
    mem_free(map_del(&index->lists, l->key, l->key_len));
    if (!index->lists.count) map_free(&index->lists);
}

struct list *list_index_find(const struct list_index *index, const void *key, size_t n)
{
    struct keyed_list *l = map_get(&index->lists, key, n);
    return l ? &l->head : NULL;
}
