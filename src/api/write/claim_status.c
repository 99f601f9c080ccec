#include "api/write/claim_status.h"

#include "api/auth/authorize.h"
#include "api/auth/user_info.h"
#include "api/server/reply.h"
#include "base/mem.h"

/* `a` has the verb, the subresource and the scope. */
static bool claim_part_is_allowed(struct request *r, struct rbac_access a)
{
    struct request_user u;
    a.group = str_of(kind_resourceclaim->group);
    a.resource = str_of(kind_resourceclaim->resource);
    request_user_init(&u, r);
    bool allowed = authorizer_decide(request_authorizer(r), &u.user, &a, NULL) == ACCESS_ALLOWED;
    request_user_free(&u);
    return allowed;
}

static bool claim_part_refuse(struct request *r, const char *field, const char *message)
{
    reply_invalid_field(r, kind_resourceclaim->group, kind_resourceclaim->kind, r->route.name,
                        "FieldValueForbidden", field, message);
    return false;
}

/* The permission must hold in all namespaces, because they all share the devices. */
static bool claim_binding_check(struct request *r, const char *verb, struct mp was, struct mp is)
{
    struct mp before = mp_get(was, "reservedFor"), after = mp_get(is, "reservedFor");
    bool is_same = mp_same(mp_get(was, "allocation"), mp_get(is, "allocation")) &&
                   ((!before.count && !after.count) || mp_same(before, after));
    const struct rbac_access a = {.verb = str_of(verb), .subresource = STR("binding")};
    if (is_same || claim_part_is_allowed(r, a)) return true;
    mem_auto char *message = mem_printf(
        "Forbidden: changing status.allocation or status.reservedFor requires "
        "resource=\"resourceclaims/binding\", verb=\"%s\" permission: "
        "resourceclaims.resource.k8s.io is forbidden: User \"%s\" cannot %s "
        "resource \"resourceclaims/binding\" in API group \"resource.k8s.io\" at the cluster scope",
        verb, r->user, verb);
    return claim_part_refuse(r, "status.allocation", message);
}

static struct mp sole_item(struct mp list)
{
    return list.type == MP_ARRAY && list.count == 1 ? mp_at(list, 0) : (struct mp){0};
}

/* Returns whether the user is a service account whose token is bound to the only node that the allocation selects. */
static bool runs_on_allocated_node(struct request *r, struct mp allocation)
{
    buf_auto struct buf user = BUF_INIT;
    struct mp term = sole_item(mp_path(allocation, "nodeSelector.nodeSelectorTerms"));
    struct mp field = sole_item(mp_get(term, "matchFields"));
    struct str node = mp_str(sole_item(mp_get(field, "values")));
    if (!node.n || mp_get(term, "matchExpressions").count ||
        !mp_is(mp_get(field, "key"), "metadata.name") || !mp_is(mp_get(field, "operator"), "In") ||
        !str_starts(istr_str(r->user), "system:serviceaccount:"))
        return false;
    user_info_put_writer(r, &user);
    struct mp extra = mp_get(mp_read_buf(&user), "extra");
    return str_eq(mp_str(sole_item(mp_get(extra, "authentication.kubernetes.io/node-name"))), node);
}

static bool claim_driver_check(struct request *r, const char *verb, bool is_on_node,
                               struct str driver)
{
    mem_auto char *own = mem_printf("associated-node:%s", verb);
    mem_auto char *any = mem_printf("arbitrary-node:%s", verb);
    struct rbac_access a = {
        .verb = str_of(any), .subresource = STR("driver"), .ns = r->route.ns, .name = driver};
    if (claim_part_is_allowed(r, a)) return true;
    a.verb = str_of(own);
    if (is_on_node && claim_part_is_allowed(r, a)) return true;
    mem_auto char *message = mem_printf(
        "Forbidden: changing status.devices requires resource=\"resourceclaims/driver\", "
        "verb=\"[%s%s%s]\" permission: resourceclaims.resource.k8s.io \"%.*s\" is forbidden: "
        "User \"%s\" cannot %s resource \"resourceclaims/driver\" in API group \"resource.k8s.io\" "
        "in the namespace \"%.*s\"",
        is_on_node ? own : "", is_on_node ? " " : "", any, STR_ARGS(driver), r->user,
        is_on_node ? own : any, STR_ARGS(r->route.ns));
    return claim_part_refuse(r, "status.devices", message);
}

/* Checks the drivers of the device statuses that `one` has and `other` lacks. */
static bool claim_devices_check(struct request *r, const char *verb, bool is_on_node, struct mp one,
                                struct mp other)
{
    mp_each(it, mp_get(one, "devices")) {
        struct mp_iter there = mp_items(mp_get(other, "devices"));
        bool is_kept = false;
        while (!is_kept && mp_iter_next(&there)) is_kept = mp_same(it.value, there.value);
        if (!is_kept &&
            !claim_driver_check(r, verb, is_on_node, mp_str(mp_get(it.value, "driver"))))
            return false;
    }
    return true;
}

bool claim_status_check(struct request *r, struct mp old, struct mp next)
{
    if (r->route.kind != kind_resourceclaim || !r->route.sub || r->masters) return true;
    const char *verb = str_is(http_method(r->x), "PATCH") ? "patch" : "update";
    struct mp was = mp_get(old, "status"), is = mp_get(next, "status");
    struct mp allocation = mp_get(is, "allocation");
    if (!claim_binding_check(r, verb, was, is)) return false;
    /* Whoever deallocates a claim also removes the statuses of its devices. */
    if (allocation.type != MP_MAP && !mp_get(is, "devices").count) return true;
    bool is_on_node = runs_on_allocated_node(r, allocation);
    return claim_devices_check(r, verb, is_on_node, is, was) &&
           claim_devices_check(r, verb, is_on_node, was, is);
}
