#include "api/auth/roles/rbac.h"
#include "api/webhooks/policies.h"
#include "base/mem.h"
#include "proto/record/record.h"

void role_objects_find(struct role_objects *o, struct world *w)
{
    const struct kind *const kinds[] = {kind_role, kind_clusterrole, kind_binding,
                                        kind_clusterbinding};
    enum { KINDS = COUNT_OF(kinds) };
    uint64_t changed = 0;
    size_t cap = 1;
    for (size_t i = 0; i < KINDS; i++) {
        uint64_t at = world_changed(w, kinds[i]);
        if (at > changed) changed = at;
        cap += world_count(w, kinds[i]);
    }
    bool known = o->revision && changed <= o->revision;
    o->revision = known ? 0 : w->revision;
    if (known) return;
    o->items = mem_alloc(cap * sizeof(struct object *));
    for (size_t i = 0; i < KINDS; i++)
        for (struct actor *a = world_first(w, kinds[i], NULL); a; a = world_next(a, NULL))
            o->items[o->count++] = object_ref(a->object);
}

void policy_cache_set_roles(struct policy_cache *c, struct role_objects *o)
{
    if (o->revision > c->roles_revision) {
        rbac_free(c->roles);
        c->roles = rbac_new();
        c->roles_revision = o->revision;
        for (size_t i = 0; i < o->count; i++) rbac_put(c->roles, o->items[i]);
    }
    for (size_t i = 0; i < o->count; i++) object_unref(o->items[i]);
    mem_free(o->items);
    *o = (struct role_objects){0};
}

static void put_account_groups(struct str ns, struct buf *out)
{
    buf_auto struct buf of_namespace = BUF_INIT;
    buf_printf(&of_namespace, "system:serviceaccounts:%.*s", STR_ARGS(ns));
    record_write(out, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, "system:serviceaccounts"),
                                  FIELD_TEXT(NULL, &of_namespace),
                                  FIELD_TEXT(NULL, "system:authenticated")));
}

struct cel_decision policy_access_decide(void *context, const struct cel_access *access)
{
    const struct policy_access *p = context;
    buf_auto struct buf name = BUF_INIT, groups = BUF_INIT;
    struct rbac_user user = {mp_str(mp_get(p->user, "username")), mp_get(p->user, "groups")};
    const struct rbac_access wanted = {.verb = access->verb,
                                       .path = access->path,
                                       .group = access->group,
                                       .resource = access->resource,
                                       .subresource = access->subresource,
                                       .ns = access->namespace,
                                       .name = access->name};
    if (access->account_name.n) {
        buf_printf(&name, "system:serviceaccount:%.*s:%.*s", STR_ARGS(access->account_namespace),
                   STR_ARGS(access->account_name));
        put_account_groups(access->account_namespace, &groups);
        user = (struct rbac_user){buf_str(&name), mp_read_buf(&groups)};
    }
    if (!p->roles) return (struct cel_decision){.error = STR("the roles could not be read")};
    bool allowed =
        rbac_user_in_group(&user, "system:masters") || rbac_allows(p->roles, &user, &wanted, NULL);
    return (struct cel_decision){.allowed = allowed};
}
