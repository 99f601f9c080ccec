#include "cli/fork/placements.h"

#include "base/intern.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/printable.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"
#include "terminal/grid.h"

#include <stdlib.h>

/* The limit on the length of an ownership chain. For comparison, the pod of a CronJob has two owners above it. */
enum { OWNERS_MAX = 8 };

/* Returns the pod's top-level controller, such as "Deployment/web". That is the object that the user created, as
 * opposed to an intermediate one such as a ReplicaSet. */
static istr workload_of(struct world *w, const struct object *pod)
{
    const struct object *o = pod;
    struct mp top = {0};
    for (unsigned i = 0; o && i < OWNERS_MAX; i++) {
        struct uid uid;
        struct mp owner = body_controller(o->body);
        if (owner.type != MP_MAP) break;
        top = owner;
        const struct actor *a =
            uid_parse(mp_str(mp_get(owner, "uid")), &uid) ? world_by_uid(w, &uid) : NULL;
        o = a ? a->object : NULL;
    }
    struct str kind = mp_str(mp_get(top, "kind")), name = mp_str(mp_get(top, "name"));
    if (!name.n) return istr_printf("Pod/%s", pod->id->name);
    return istr_printf("%.*s/%.*s", STR_ARGS(kind), STR_ARGS(name));
}

void placements_add(struct placements *p, struct world *w, unsigned side)
{
    for (struct actor *a = world_first(w, kind_pod, NULL); a; a = world_next(a, NULL)) {
        const struct object *pod = a->object;
        if (pod_is_finished(pod)) continue;
        mem_grow(p->items, p->count, p->cap, 64);
        struct placement *one = &p->items[p->count++];
        *one = (struct placement){.ns = istr_of(pod->id->ns),
                                  .workload = workload_of(w, pod),
                                  .node = istr_of(pod->node ? pod->node : "")};
        one->pods[side] = 1;
    }
}

static int compare_workloads(const struct placement *a, const struct placement *b)
{
    int order = strcmp(a->ns, b->ns);
    return order ? order : strcmp(a->workload, b->workload);
}

static int compare(const void *x, const void *y)
{
    const struct placement *a = x, *b = y;
    int order = compare_workloads(a, b);
    return order ? order : strcmp(a->node, b->node);
}

void placements_merge(struct placements *p)
{
    size_t kept = 0;
    if (p->count) qsort(p->items, p->count, sizeof *p->items, compare);
    for (size_t i = 0; i < p->count; i++) {
        struct placement *last = kept ? &p->items[kept - 1] : NULL, *one = &p->items[i];
        if (!last || compare(last, one) != 0) {
            p->items[kept++] = *one;
            continue;
        }
        last->pods[0] += one->pods[0];
        last->pods[1] += one->pods[1];
    }
    p->count = kept;
}

/* If a workload has more pods than before, the additional pods do not count as moved. */
size_t placements_moved(const struct placements *p)
{
    size_t moved = 0;
    for (size_t i = 0, next; i < p->count; i = next) {
        size_t gone = 0, come = 0;
        for (next = i; next < p->count && !compare_workloads(&p->items[i], &p->items[next]);
             next++) {
            const size_t *pods = p->items[next].pods;
            if (pods[0] > pods[1]) gone += pods[0] - pods[1];
            if (pods[1] > pods[0] && *p->items[next].node) come += pods[1] - pods[0];
        }
        moved += gone < come ? gone : come;
    }
    return moved;
}

size_t placements_put_missing(const struct placements *p, struct buf *out)
{
    size_t missing = 0;
    for (size_t i = 0, next; i < p->count; i = next) {
        const struct placement *first = &p->items[i];
        size_t before = 0, now = 0, waiting = 0;
        for (next = i; next < p->count && !compare_workloads(first, &p->items[next]); next++) {
            const struct placement *one = &p->items[next];
            before += *one->node ? one->pods[0] : 0;
            *(*one->node ? &now : &waiting) += one->pods[1];
        }
        if (now >= before) continue;
        missing += before - now;
        buf_printf(out, "%s ", first->ns);
        printable_put(str_of(first->workload), out);
        buf_printf(out, ": %zu of %zu pods are missing", before - now, before);
        if (waiting) buf_printf(out, ", %zu wait for a node", waiting);
        buf_putc(out, '\n');
    }
    return missing;
}

size_t placements_nodes(const struct placements *p, unsigned side)
{
    struct map nodes = {0};
    for (size_t i = 0; i < p->count; i++) {
        struct placement *one = &p->items[i];
        if (one->pods[side] && *one->node && !str_starts(str_of(one->workload), "DaemonSet/"))
            map_put(&nodes, one->node, strlen(one->node), one);
    }
    size_t count = nodes.count;
    map_free(&nodes);
    return count;
}

void placements_write(const struct placements *p, const char *const names[2], struct buf *out)
{
    const char *const titles[] = {"NAMESPACE", "WORKLOAD", "NODE", names[0], names[1]};
    struct grid g = {0};
    bool differ = false;
    for (size_t i = 0; i < p->count; i++) differ |= p->items[i].pods[0] != p->items[i].pods[1];
    if (!differ) return;
    grid_titles(&g, titles, COUNT_OF(titles));
    for (size_t i = 0; i < p->count; i++) {
        const struct placement *one = &p->items[i];
        if (one->pods[0] == one->pods[1]) continue;
        grid_cell(&g, GRID_PLAIN, str_of(one->ns));
        grid_cell(&g, GRID_PLAIN, str_of(one->workload));
        grid_cell(&g, GRID_PLAIN, str_of(*one->node ? one->node : "<none>"));
        for (unsigned side = 0; side < 2; side++)
            grid_printf(&g, GRID_PLAIN, "%zu", one->pods[side]);
        grid_end_row(&g);
    }
    grid_write(&g, false, out);
    grid_free(&g);
}

void placements_free(struct placements *p)
{
    mem_free(p->items);
}
