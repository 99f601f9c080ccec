/* Keeps the load of other namespaces in a capsule, as sums that do not show whose it is. */
#include "history/sandbox/capsule/capsule.h"

#include "proto/object/edit.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"

static void subtract_pod(struct mp room, struct mp spec, struct buf *out)
{
    record_list_auto struct record_list rest = {0};
    mp_each(it, room) {
        buf_auto struct buf left = BUF_INIT;
        int64_t all, overhead, used = amount_of_pod(spec, "requests", it.key).milli;
        if (quantity_milli(mp_str(mp_get_str(mp_get(spec, "overhead"), it.key)), &overhead))
            used = amount_sum(used, overhead);
        if (str_is(it.key, "pods")) used = 1000;
        if (used > 0 && quantity_milli(mp_str(it.value), &all))
            quantity_format_like(all > used ? all - used : 0, mp_str(it.value), &left);
        record_list_add_pair(&rest, it.key,
                             left.len ? FIELD_TEXT(NULL, &left) : FIELD_VALUE(NULL, it.value));
    }
    buf_clear(out);
    record_write(out, RECORD(FIELD_PAIRS(&rest)));
}

void capsule_reserve(struct capsule *c, struct world *last)
{
    struct map rooms = {0}; /* Maps a node's name to a buffer with its remaining resources. */
    for (struct actor *a = world_first(last, kind_pod, NULL); a; a = world_next(a, NULL)) {
        struct str name = istr_str(a->object->node);
        const struct object *node = name.n ? world_get(last, kind_node, NULL, name) : NULL;
        if (!node || pod_is_finished(a->object) || !strcmp(a->object->id->ns, c->head.ns)) continue;
        struct buf *room = map_get(&rooms, name.p, name.n);
        if (!room) map_put(&rooms, name.p, name.n, room = mem_new(struct buf));
        subtract_pod(room->len ? mp_read_buf(room) : status_path(node->status, "allocatable"),
                     doc_path(a->object->body, "spec"), room);
    }
    for (struct actor *a = world_first(last, kind_node, NULL); a; a = world_next(a, NULL)) {
        const struct object *node = a->object;
        mem_auto struct buf *room = map_get(&rooms, object_name(node).p, object_name(node).n);
        if (!room) continue;
        capsule_amend(c, last, node, NULL,
                      edit_doc(status_doc(node->status), "allocatable", buf_str(room)));
        buf_free(room);
    }
    map_free(&rooms);
}
