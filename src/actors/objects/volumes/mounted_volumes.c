#include "actors/objects/volumes/mounted_volumes.h"

#include "actors/objects/volumes/drivers.h"
#include "base/mem.h"
#include "proto/node/csi_names.h"

struct mounted_volume {
    /* The set of nodes that use the volume. Both key and value are the node's interned name. */
    struct map nodes;
    bool awaited;
    char name[];
};

static struct mp volumes_of(const struct object *node)
{
    struct mp list = node ? status_path(node->status, "volumesInUse") : (struct mp){0};
    return list.count && node_out_of_service(node).type != MP_MAP ? list : (struct mp){0};
}

static struct mounted_volume *mounted_find(const struct mounted_volumes *m, struct str name)
{
    return name.n ? map_get(&m->by_name, name.p, name.n) : NULL;
}

static void mounted_add(struct mounted_volumes *m, struct mp list, istr node)
{
    mp_each(it, list) {
        struct str name = mp_str(it.value);
        if (!name.n) continue;
        struct mounted_volume *v = mounted_find(m, name);
        if (!v) {
            v = mem_zalloc(sizeof *v + name.n);
            memcpy(v->name, name.p, name.n);
            map_put(&m->by_name, v->name, name.n, v);
        }
        map_put(&v->nodes, node, strlen(node), (char *)node);
    }
}

static void mounted_free(struct mounted_volume *v)
{
    map_free(&v->nodes);
    mem_free(v);
}

bool mounted_volumes_changed(struct mounted_volumes *m, const struct change *change)
{
    struct mp before = volumes_of(change->before), after = volumes_of(change->after);
    if ((!before.count && !after.count) || mp_same(before, after)) return false;
    istr node = istr_get(object_name(change->after ? change->after : change->before));
    bool awaited = false;
    mp_each(it, before) {
        struct mounted_volume *v = mounted_find(m, mp_str(it.value));
        if (v) map_del(&v->nodes, node, strlen(node));
    }
    mounted_add(m, after, node);
    mp_each(it, before) {
        struct mounted_volume *v = mounted_find(m, mp_str(it.value));
        if (!v || v->nodes.count) continue;
        awaited |= v->awaited;
        map_del(&m->by_name, v->name, it.value.s.n);
        mounted_free(v);
    }
    return awaited;
}

void mounted_volumes_free(struct mounted_volumes *m)
{
    struct mounted_volume *v;
    for (size_t i = 0; (v = map_next(&m->by_name, &i));) mounted_free(v);
    map_free(&m->by_name);
    m->by_name = (struct map){0};
}

istr mounted_volumes_await(struct mounted_volumes *m, const struct object *volume)
{
    if (!volume_driver(volume).n) return NULL;
    mem_auto char *name = csi_volume_name(volume_driver(volume),
                                          mp_str(doc_path(volume->body, "spec.csi.volumeHandle")));
    struct mounted_volume *v = mounted_find(m, str_of(name));
    if (!v) return NULL;
    istr first = NULL, node;
    for (size_t i = 0; (node = map_next(&v->nodes, &i));)
        if (!first || strcmp(node, first) < 0) first = node;
    v->awaited = true;
    return first;
}
