#include "actors/controllers/common/wait_lists.h"

#include "base/mem.h"

struct wait_list {
    struct list waiters;
    uint32_t count;
    uint32_t to_wake; /* This count ends an offer that every waiter declines. */
    uint32_t resource_len;
    char resource[];
};

struct waiter {
    struct list link;
    struct wait_list *list;
    struct ident *id;
};

static void waiter_free(struct wait_lists *w, struct waiter *waiter)
{
    struct wait_list *l = waiter->list;
    list_remove(&waiter->link);
    if (!--l->count) mem_free(map_del(&w->by_resource, l->resource, l->resource_len));
    map_del(&w->by_uid, &waiter->id->uid, sizeof waiter->id->uid);
    ident_unref(waiter->id);
    mem_free(waiter);
}

void wait_lists_add(struct wait_lists *w, struct str resource, const struct object *o)
{
    struct wait_list *l = map_get(&w->by_resource, resource.p, resource.n);
    struct waiter *waiter = map_get(&w->by_uid, &o->id->uid, sizeof o->id->uid);
    if (waiter && waiter->list == l) return;
    if (waiter) waiter_free(w, waiter);
    if (!l) {
        l = mem_zalloc(sizeof *l + resource.n);
        list_init(&l->waiters);
        l->resource_len = (uint32_t)resource.n;
        if (resource.n) memcpy(l->resource, resource.p, resource.n);
        map_put(&w->by_resource, l->resource, resource.n, l);
    }
    waiter = mem_new(struct waiter);
    *waiter = (struct waiter){.list = l, .id = ident_ref(o->id)};
    list_push(&l->waiters, &waiter->link);
    l->count++;
    map_put(&w->by_uid, &o->id->uid, sizeof o->id->uid, waiter);
}

void wait_lists_remove(struct wait_lists *w, const struct object *o)
{
    struct waiter *waiter = map_get(&w->by_uid, &o->id->uid, sizeof o->id->uid);
    if (waiter) waiter_free(w, waiter);
}

void wait_lists_offer(struct wait_lists *w, struct str resource, struct work_queue *q,
                      const struct kind *kind, uint64_t cause)
{
    struct wait_list *l = map_get(&w->by_resource, resource.p, resource.n);
    if (!l) return;
    l->to_wake = l->count;
    work_queue_add(q, kind, NULL, (struct str){l->resource, l->resource_len}, cause);
}

void wait_lists_wake_next(struct wait_lists *w, struct work_item *item)
{
    struct str resource = work_item_name(item);
    struct wait_list *l = map_get(&w->by_resource, resource.p, resource.n);
    if (!l || !l->to_wake) return;
    l->to_wake--;
    struct waiter *first = container_of(l->waiters.next, struct waiter, link);
    const struct ident *id = first->id;
    work_queue_add(item->queue, id->kind, id->ns, (struct str){id->name, id->name_len},
                   item->cause);
    waiter_free(w, first);
    delay_queue_add(&item->queue->delays, &item->delay);
}

void wait_lists_clear(struct wait_lists *w)
{
    struct waiter *waiter;
    for (size_t i = 0; (waiter = map_next(&w->by_uid, &i));) waiter_free(w, waiter);
    map_free(&w->by_uid);
    map_free(&w->by_resource);
}
