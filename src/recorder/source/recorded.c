/* Reads the recording's state. Versions are immutable, so the core thread only hands out references. */
#include "recorder/source/source_internal.h"

#include "proto/log/past_drop.h"

struct recorded_query {
    const struct kind *kind;
    istr ns;
    struct str name;
    struct object *found;
    struct recorded_list list;
};

static void recorded_read_one(void *query, struct world *w)
{
    struct recorded_query *q = query;
    struct object *o = world_get(w, q->kind, q->ns, q->name);
    q->found = o ? object_ref(o) : NULL;
}

struct object *recorded_get(struct recorder *r, const struct kind *kind, istr ns, struct str name)
{
    struct recorded_query q = {.kind = kind, .ns = ns, .name = name};
    journal_read(r->journal, recorded_read_one, &q);
    return q.found;
}

static void recorded_read_all(void *query, struct world *w)
{
    struct recorded_query *q = query;
    q->list.items = mem_alloc((world_count(w, q->kind) + 1) * sizeof(struct object *));
    for (struct actor *a = world_first(w, q->kind, q->ns); a; a = world_next(a, q->ns))
        /* The master's own Secrets do not come from the source. */
        if (a->object->source_version || kind_is_of_recorder(q->kind))
            q->list.items[q->list.count++] = object_ref(a->object);
}

struct recorded_list recorded_list(struct recorder *r, const struct kind *kind, istr ns)
{
    struct recorded_query q = {.kind = kind, .ns = ns};
    journal_read(r->journal, recorded_read_all, &q);
    return q.list;
}

void recorded_list_free(struct recorded_list *list)
{
    for (size_t i = 0; i < list->count; i++) object_unref(list->items[i]);
    mem_free(list->items);
}

static void recorded_read_bounds(void *bounds, struct world *w)
{
    struct past_drop drop;
    bool has_dropped = w->drop.body && past_drop_read(doc_root(w->drop.body), &drop);
    *(struct recorded_bounds *)bounds =
        (struct recorded_bounds){w->index, has_dropped ? drop.time_ms : 0, w->time_ms};
}

struct recorded_bounds recorded_bounds(struct recorder *r)
{
    struct recorded_bounds bounds = {0};
    journal_read(r->journal, recorded_read_bounds, &bounds);
    return bounds;
}
