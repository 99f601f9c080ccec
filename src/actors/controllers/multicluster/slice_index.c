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
    if (!c->has_slice_index) return;
    if (change->before) slice_index_update(c, change->before, -1);
    if (change->after) slice_index_update(c, change->after, 1);
}

void slice_index_find(struct multicluster *c, istr ns, struct str service, struct actor_list *out)
{
    buf_auto struct buf key = BUF_INIT;
    if (!c->has_slice_index)
        for (struct actor *a = world_first(c->reconciler.world, kind_endpointslice, NULL); a;
             a = world_next(a, NULL))
            slice_index_update(c, a->object, 1);
    c->has_slice_index = true;
    put_slice_key(ns, service, &key);
    actor_index_collect(&c->slices, buf_str(&key), out);
    actor_list_sort(out);
}
