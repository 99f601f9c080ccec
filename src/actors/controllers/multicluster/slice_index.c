/* Finds the EndpointSlices of a Service without a scan of its namespace. */
#include "actors/controllers/multicluster/multicluster_internal.h"

static void put_slice_key(istr ns, struct str service, struct buf *out)
{
    buf_printf(out, "%s/%.*s", ns, STR_ARGS(service));
}

static void slice_index_update(struct multicluster *c, const struct object *slice, int sign)
{
    buf_auto struct buf key = BUF_INIT;
    put_slice_key(slice->id->ns, clusterset_slice_service(slice), &key);
    actor_index_update(&c->slices, buf_str(&key), actor_of(c->reconciler.world, slice), sign);
}

void slice_index_follow(struct multicluster *c, const struct change *change)
{
    const struct object *before = change->before, *after = change->after;
    if (before) mem_free(map_del(&c->checked_copies, &before->id->uid, sizeof before->id->uid));
    if (before && after &&
        str_eq(clusterset_slice_service(before), clusterset_slice_service(after)))
        return;
    if (before) slice_index_update(c, before, -1);
    if (after) slice_index_update(c, after, 1);
}

void slice_index_clear(struct multicluster *c)
{
    struct checked_copy *copy;
    for (size_t i = 0; (copy = map_next(&c->checked_copies, &i));) mem_free(copy);
    map_free(&c->checked_copies);
    actor_index_clear(&c->slices);
}

void slice_index_find(struct multicluster *c, istr ns, struct str service, struct actor_list *out)
{
    buf_auto struct buf key = BUF_INIT;
    put_slice_key(ns, service, &key);
    actor_index_collect(&c->slices, buf_str(&key), out);
    actor_list_sort(out);
}
