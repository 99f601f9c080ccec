/* Maintains the default RBAC roles and the aggregated ClusterRoles. It creates default roles and bindings that are
 * missing or were deleted, and upgrades those from older versions with the permissions that were added since. It also
 * sets the rules of each aggregated ClusterRole (admin, edit, view and user-defined ones) to the union of the rules of
 * the ClusterRoles that it selects.
 *
 * There are three types of work items. A role or binding stands for that default object, a namespace for the default
 * roles in it, and a ClusterRole with an empty name for all aggregated roles. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/default_roles.h"
#include "actors/objects/volumes/claims.h"
#include "base/map.h"
#include "base/mem.h"
#include "kube/selector/selector.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

#include <stdlib.h>

/* A deleted default role or binding is restored after this delay. It gives a client time to create its own replacement,
 * which is the only way to change the roleRef of a binding. It also limits the writes that a client causes by deleting
 * the object repeatedly. */
enum { RESTORE_AFTER_MS = 3000 };

struct default_role {
    uint64_t restore_at_ms;
    char key[]; /* The key that put_key builds. */
};

struct roles_controller {
    struct reconciler reconciler;
    struct map defaults; /* Maps a key from put_key to its struct default_role. */
};

/* --- aggregated cluster roles --- */

struct rule_list {
    /* The set of rules already added. Its keys point into the bodies of the source roles. */
    struct map seen;
    struct record_list rules;
};

static void add_rules(struct rule_list *l, const struct object *role)
{
    struct mp rules = doc_path(role->body, "rules");
    for (struct mp_iter it = mp_items(rules); mp_iter_next(&it);) {
        if (!map_put(&l->seen, it.value.raw.p, it.value.raw.n, l))
            record_list_add(&l->rules, FIELD_VALUE(NULL, it.value));
    }
}

static int by_name(const void *a, const void *b)
{
    return str_cmp(object_name(*(struct object *const *)a),
                   object_name(*(struct object *const *)b));
}

/* Returns all ClusterRoles, sorted by name. The caller frees the array with mem_free. */
static struct object **sorted_cluster_roles(struct world *w, size_t *count)
{
    size_t n = 0, cap = 64;
    struct object **all = mem_alloc(cap * sizeof(struct object *));
    for (struct actor *a = world_first(w, kind_clusterrole, NULL); a; a = world_next(a, NULL)) {
        if (n == cap) all = mem_resize(all, (cap *= 2) * sizeof(struct object *));
        all[n++] = a->object;
    }
    qsort(all, n, sizeof(struct object *), by_name);
    *count = n;
    return all;
}

static void aggregate_role(struct work_item *item, struct object *role, struct object **all,
                           size_t n)
{
    static const char user[] =
        "system:serviceaccount:kube-system:clusterrole-aggregation-controller";
    /* A role is not updated if its rules would exceed this many bytes. */
    enum { RULES_MAX = 1024 * 1024 };
    struct rule_list l = {0};
    struct mp selectors = doc_path(role->body, "aggregationRule.clusterRoleSelectors");
    for (struct mp_iter it = mp_items(selectors); mp_iter_next(&it);) {
        struct selector *selector;
        if (selector_from_doc(it.value, &selector, NULL)) continue;
        for (size_t i = 0; i < n; i++)
            if (all[i] != role && selector_matches(selector, object_labels(all[i])))
                add_rules(&l, all[i]);
        selector_free(selector);
    }
    buf_auto struct buf rules = BUF_INIT;
    record_write(&rules, FIELD_LIST(NULL, &l.rules));
    if (rules.len <= RULES_MAX && !mp_same(mp_read_buf(&rules), doc_path(role->body, "rules"))) {
        struct command *update =
            command_on_version(COMMAND_UPDATE, role, istr_of(user), item->cause);
        update->field_manager = "clusterrole-aggregation-controller";
        update->body = edit_doc(role->body, "rules", buf_str(&rules));
        work_item_send(item, update);
    }
    map_free(&l.seen);
    record_list_free(&l.rules);
}

static void reconcile_aggregated_roles(struct reconciler *r, struct work_item *item)
{
    size_t n;
    struct object **all = sorted_cluster_roles(r->world, &n);
    for (size_t i = 0; i < n; i++)
        if (!all[i]->deleted_s && doc_path(all[i]->body, "aggregationRule").type == MP_MAP)
            aggregate_role(item, all[i], all, n);
    mem_free(all);
}

/* --- default roles --- */

static struct map *defaults_of(struct reconciler *r)
{
    return &container_of(r, struct roles_controller, reconciler)->defaults;
}

static void put_key(const struct kind *kind, istr ns, struct str name, struct buf *out)
{
    buf_printf(out, "%s/%s/%.*s", kind->key, ns ? ns : "", STR_ARGS(name));
}

/* Returns NULL if the object is not a default role or binding. */
static struct default_role *find_default_role(struct reconciler *r, const struct kind *kind,
                                              istr ns, struct str name)
{
    buf_auto struct buf key = BUF_INIT;
    if (kind != kind_role && kind != kind_clusterrole && kind != kind_binding &&
        kind != kind_clusterbinding)
        return NULL;
    put_key(kind, ns, name, &key);
    return map_get(defaults_of(r), key.data, key.len);
}

static void note_default_role(void *ctx, const struct kind *kind, istr ns, struct str name)
{
    buf_auto struct buf key = BUF_INIT;
    put_key(kind, ns, name, &key);
    struct default_role *d = mem_zalloc(sizeof *d + key.len);
    memcpy(d->key, key.data, key.len);
    mem_free(map_put(defaults_of(ctx), d->key, key.len, d));
}

/* Schedules the restoration of a deleted default role or binding. One whose autoupdate annotation was "false" stays
 * deleted while this master is the leader, just as it stays deleted in Kubernetes until a restart. */
static void restore_if_default(struct reconciler *r, const struct object *removed, uint64_t cause)
{
    const struct ident *id = removed->id;
    struct default_role *d = find_default_role(r, id->kind, id->ns, object_name(removed));
    if (!d || str_is(object_annotation(removed, ROLE_AUTOUPDATE_ANNOTATION), "false")) return;
    d->restore_at_ms = controller_now_ms(r->system) + RESTORE_AFTER_MS;
    work_queue_add(&r->queue, id->kind, id->ns, object_name(removed), cause);
}

static void upgrade_default_role(struct work_item *item, const struct object *o)
{
    struct doc *body = o->deleted_s ? NULL : default_role_upgraded(o);
    if (!body) return;
    struct command *update = command_on_version(COMMAND_UPDATE, o, item->queue->user, item->cause);
    update->body = body;
    work_item_send(item, update);
}

static void reconcile_default_role(struct reconciler *r, struct work_item *item)
{
    struct str name = work_item_name(item);
    struct object *ns =
        item->ns ? world_get(r->world, kind_namespace, NULL, istr_str(item->ns)) : NULL;
    if (item->ns && (!ns || ns->deleted_s)) return;
    const struct object *existing = world_get(r->world, item->kind, item->ns, name);
    if (existing) {
        upgrade_default_role(item, existing);
        return;
    }
    const struct default_role *d = find_default_role(r, item->kind, item->ns, name);
    if (d && d->restore_at_ms > r->queue.now_ms) {
        work_item_requeue_at(item, d->restore_at_ms);
        return;
    }
    work_item_send(item, work_item_create(item, item->kind, item->ns, name,
                                          default_role_body(item->kind, item->ns, name)));
}

static void add_default_role(void *ctx, const struct kind *kind, istr ns, struct str name)
{
    struct reconciler *r = ctx;
    work_queue_add(&r->queue, kind, ns, name, 0);
}

static void add_default_role_of_namespace(void *ctx, const struct kind *kind, istr ns,
                                          struct str name)
{
    struct work_item *item = ctx;
    if (ns && str_eq(istr_str(ns), work_item_name(item)))
        work_queue_add(item->queue, kind, ns, name, item->cause);
}

/* --- the reconciler --- */

static void roles_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (!change->after) restore_if_default(r, any, change->revision);
    if (any->id->kind == kind_clusterrole)
        work_queue_add(&r->queue, kind_clusterrole, NULL, STR(""), change->revision);
    else if (any->id->kind == kind_namespace && !change->before)
        work_queue_add(&r->queue, kind_namespace, NULL, object_name(any), change->revision);
}

static void roles_add_all(struct reconciler *r)
{
    default_roles_each(add_default_role, r);
    work_queue_add(&r->queue, kind_clusterrole, NULL, STR(""), 0);
}

static void roles_reconcile(struct reconciler *r, struct work_item *item)
{
    if (item->kind == kind_namespace)
        default_roles_each(add_default_role_of_namespace, item);
    else if (work_item_name(item).n)
        reconcile_default_role(r, item);
    else
        reconcile_aggregated_roles(r, item);
}

static void roles_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    default_roles_each(note_default_role, r);
}

static void roles_free(struct reconciler *r)
{
    struct default_role *d;
    for (size_t i = 0; (d = map_next(defaults_of(r), &i));) mem_free(d);
    map_free(defaults_of(r));
}

static const struct reconciler_type roles_type = {.name = "roles",
                                                  .user = "system:apiserver",
                                                  .size = sizeof(struct roles_controller),
                                                  .init = roles_init,
                                                  .free = roles_free,
                                                  .changed = roles_changed,
                                                  .add_all = roles_add_all,
                                                  .reconcile = roles_reconcile};
const struct controller roles_controller = {.duties = {"clusterrole-aggregation"},
                                            .reconciler = &roles_type};
