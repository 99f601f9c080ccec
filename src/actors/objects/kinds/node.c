/* Decides commands for Nodes. A new node that does not report Ready gets the not-ready taint, so that no pods are
 * scheduled on it.
 *
 * Node agents do not report extended resources such as "example.com/gpu". Clients add them to status.capacity, where
 * they survive the agent's reports, and their full amount is allocatable. */
#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/object_fields.h"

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

static void add_some(struct record_list *all, struct mp resources, bool extended)
{
    for (struct mp_iter it = mp_items(resources); mp_iter_next(&it);)
        if (resource_is_extended(it.key) == extended)
            record_list_add_pair(all, it.key, FIELD_VALUE(NULL, it.value));
}

/* Returns the status with the extended resources in `map` ("capacity" or "allocatable") replaced by those in
 * `extended`. Takes over the reference to `status`. */
static struct doc *with_extended(struct doc *status, const char *map, struct mp extended)
{
    record_list_auto struct record_list all = {0};
    add_some(&all, doc_path(status, map), false);
    add_some(&all, extended, true);
    return replace_field(status, FIELD_MAP(map, FIELD_PAIRS(&all)));
}

/* An agent reports the whole status but knows nothing about volumesAttached, which the masters maintain, so that list
 * is carried over. */
static struct doc *with_attached_volumes(const struct object *node, struct doc *reported)
{
    struct mp kept = mp_get(doc_root(status_doc(node->status)), "volumesAttached");
    if (!kept.count || doc_path(reported, "volumesAttached").type != MP_END)
        return doc_ref(reported);
    return edit_field(reported, FIELD_VALUE("volumesAttached", kept));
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
    struct doc *body = admission_taint_node(w->admission, given, c->status);
    doc_unref(given);
    object_decide_create(w, a, c, body, initial_status, out);
}
