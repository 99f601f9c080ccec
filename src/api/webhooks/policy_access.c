#include "api/auth/roles/rbac.h"
#include "api/webhooks/policies.h"
#include "base/mem.h"
#include "proto/record/record.h"

/* Updates arrive in the order in which the core produced them, but several may start from the same revision, so changes
 * that are already applied are skipped. */
void policy_cache_update_roles(struct policy_cache *c, struct role_update *u)
{
    if (u->is_whole && u->revision > c->roles_revision) {
        rbac_free(c->roles);
        c->roles = rbac_new();
        c->roles_revision = 0;
    }
    for (size_t i = 0; i < u->count; i++) {
        const struct role_change *change = &u->changes[i];
        if (change->revision <= c->roles_revision) continue;
        if (change->is_removal)
            rbac_remove(c->roles, change->object);
        else
            rbac_put(c->roles, change->object);
    }
    if (u->revision > c->roles_revision) c->roles_revision = u->revision;
    role_update_free(u);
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
