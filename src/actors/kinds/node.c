/* Nodes: a new one that does not report Ready gets the not-ready taint, so that no pod is placed on
 * it. Node agents report no extended resources ("example.com/gpu"): clients enter them in the
 * capacity, where they stay, and the node offers all of them to pods. */
#include "actors/kinds/kinds_internal.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"

static const char not_ready[] = "node.kubernetes.io/not-ready";

static bool is_ready(const struct doc *status)
{
    return doc_condition_is_true(status, "Ready");
}

static struct doc *with_not_ready_taint(struct doc *body)
{
    struct mp old = doc_path(body, "spec.taints");
    for (struct mp_iter it = mp_items(old); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "key"), not_ready)) return doc_ref(body);
    buf_auto struct buf list = BUF_INIT;
    uint32_t count = 1;
    size_t mark = mp_begin(&list);
    for (struct mp_iter it = mp_items(old); mp_iter_next(&it); count++) mp_put(&list, it.value);
    mp_put_map(&list, 2);
    mp_put_z(&list, "key");
    mp_put_z(&list, not_ready);
    mp_put_z(&list, "effect");
    mp_put_z(&list, "NoSchedule");
    mp_end_array(&list, mark, count);
    return edit_doc(body, "spec.taints", buf_str(&list));
}

static struct doc *initial_status(const struct command *c, const struct doc *body)
{
    (void)body;
    return c->status ? doc_ref(c->status) : doc_empty();
}

/* --- extended resources --- */

static bool resource_is_extended(struct str name)
{
    return memchr(name.p, '/', name.n) && !str_starts(name, "kubernetes.io/");
}

static bool any_extended(struct mp resources)
{
    for (struct mp_iter it = mp_items(resources); mp_iter_next(&it);)
        if (resource_is_extended(it.key)) return true;
    return false;
}

static uint32_t put_some(struct mp resources, bool extended, struct buf *out)
{
    uint32_t count = 0;
    for (struct mp_iter it = mp_items(resources); mp_iter_next(&it);) {
        if (resource_is_extended(it.key) != extended) continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        count++;
    }
    return count;
}

/* The status with these extended resources instead of its own, in one of its maps. Takes over the
 * reference. */
static struct doc *with_extended(struct doc *status, const char *map, struct mp extended)
{
    buf_auto struct buf all = BUF_INIT;
    size_t mark = mp_begin(&all);
    uint32_t count = put_some(doc_path(status, map), false, &all);
    count += put_some(extended, true, &all);
    mp_end_map(&all, mark, count);
    struct doc *next = edit_doc(status, map, buf_str(&all));
    doc_unref(status);
    return next;
}

/* Agents report the whole status, but know nothing of this list, which the masters keep. */
static struct doc *with_attached_volumes(const struct object *node, struct doc *reported)
{
    struct mp kept = mp_get(doc_root(status_doc(node->status)), "volumesAttached");
    if (!kept.count || doc_path(reported, "volumesAttached").type != MP_END)
        return doc_ref(reported);
    return edit_doc(reported, "volumesAttached", kept.raw);
}

static struct doc *status_complete(const struct actor *a, const struct command *c)
{
    bool by_agent = str_starts(istr_str(c->who), "system:node:");
    struct doc *status =
        by_agent ? with_attached_volumes(a->object, c->status) : doc_ref(c->status);
    struct mp extended =
        by_agent ? status_path(a->object->status, "capacity") : doc_path(c->status, "capacity");
    if (extended.type != MP_MAP) return status;
    if (!any_extended(extended) && !any_extended(doc_path(status, "allocatable"))) return status;
    return with_extended(with_extended(status, "capacity", extended), "allocatable", extended);
}

void node_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                 struct decision *out)
{
    if (c->op == COMMAND_STATUS && c->status && a->object) {
        struct command completed = *c;
        completed.status = status_complete(a, c);
        object_decide(w, a, &completed, now_ms, out);
        doc_unref(completed.status);
        return;
    }
    if (c->op != COMMAND_CREATE) {
        object_decide(w, a, c, now_ms, out);
        return;
    }
    struct doc *given = c->body ? doc_ref(c->body) : doc_empty();
    struct doc *body = is_ready(c->status) ? doc_ref(given) : with_not_ready_taint(given);
    doc_unref(given);
    object_decide_create(w, a, c, body, initial_status, out);
}
