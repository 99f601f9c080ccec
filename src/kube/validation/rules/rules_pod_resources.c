/* Validates pod-level resources (spec.resources) against those of the containers, and the pod's resource claims for
 * devices. */
#include "base/mem.h"
#include "kube/validation/rules/rules_internal.h"
#include "proto/object/pod.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"

/* The maximum number of pod-level requests or limits. No valid list is this long, because there are fewer huge page
 * sizes. A longer list is reported as an error and is not compared with the containers. */
enum { RESOURCES_MAX = 32 };

static void pod_resource_names(struct checker *c, struct mp resources, const char *which)
{
    static const char *const supported[] = {"cpu", "hugepages-", "memory", NULL};
    mp_each(it, mp_get(resources, which)) {
        mem_auto char *sub = mem_printf("resources.%s[%.*s]", which, STR_ARGS(it.key));
        size_t before = c->causes->count;
        check_resource_name(c, sub, it.key);
        if (c->causes->count == before && !resource_is_pod_level(it.key))
            check_unsupported(c, sub, it.key, supported);
    }
}

static void pod_resource_count(struct checker *c, struct mp resources, const char *which)
{
    mem_auto char *sub = mem_printf("resources.%s", which);
    uint32_t count = mp_get(resources, which).count;
    if (count > RESOURCES_MAX)
        check_add(c, "FieldValueTooMany", sub, "Too many: %u: must have at most %d items", count,
                  RESOURCES_MAX);
}

/* Pod-level requests, and pod-level limits for huge pages, must be at least the aggregate of the containers. */
static void pod_has_enough(struct checker *c, struct mp spec, const char *which)
{
    bool requests = strcmp(which, "requests") == 0;
    struct mp amounts = mp_get(mp_get(spec, "resources"), which);
    if (amounts.count > RESOURCES_MAX) return;
    mp_each(it, amounts) {
        int64_t milli = 0;
        if (!it.key.n || !(requests || str_starts(it.key, "hugepages-"))) continue;
        struct amount below = amount_of_containers(spec, which, it.key);
        if (!below.given || !quantity_milli(mp_str(it.value), &milli) || below.milli <= milli)
            continue;
        buf_auto struct buf sum = BUF_INIT;
        quantity_format_like(below.milli, below.like, &sum);
        mem_auto char *sub = mem_printf("resources.%s[%.*s]", which, STR_ARGS(it.key));
        mem_auto char *why = mem_printf(
            "must be greater than or equal to aggregate container %s of %s", which, sum.data);
        check_invalid(c, sub, it.value, why);
    }
}

/* No container in spec.containers may have a higher limit than the pod. */
static void pod_limits_hold(struct checker *c, struct mp spec)
{
    unsigned i = 0;
    struct mp limits = mp_path(spec, "resources.limits");
    if (limits.count > RESOURCES_MAX) return;
    for (struct mp_iter it = mp_items(mp_get(spec, "containers")); mp_iter_next(&it); i++)
        mp_each(own, mp_path(it.value, "resources.limits")) {
            int64_t milli = 0, most = 0;
            struct str limit = mp_str(mp_get_str(limits, own.key));
            if (!own.key.n || !quantity_milli(limit, &most) ||
                !quantity_milli(mp_str(own.value), &milli) || milli <= most)
                continue;
            mem_auto char *sub =
                mem_printf("resources.containers[%u][%.*s].limits", i, STR_ARGS(own.key));
            mem_auto char *why =
                mem_printf("must be less than or equal to pod limits of %.*s", STR_ARGS(limit));
            check_invalid(c, sub, own.value, why);
        }
}

check_fn check_pod_resources;
void check_pod_resources(struct checker *c, const struct check_scope *at)
{
    struct mp resources = at->value;
    if (resources.type != MP_MAP) return;
    if (mp_is(mp_path(at->object, "os.name"), "windows")) {
        check_forbidden(c, "resources", "may not be set for a windows pod");
        return;
    }
    if (mp_get(resources, "claims").type != MP_END)
        check_forbidden(c, "resources.claims", "claims may not be set for Resources at pod-level");
    pod_resource_count(c, resources, "limits");
    pod_resource_count(c, resources, "requests");
    pod_resource_names(c, resources, "limits");
    pod_resource_names(c, resources, "requests");
    pod_has_enough(c, at->object, "requests");
    pod_has_enough(c, at->object, "limits");
    pod_limits_hold(c, at->object);
}

check_fn check_pod_huge_pages;
void check_pod_huge_pages(struct checker *c, const struct check_scope *at)
{
    if (at->value.type != MP_MAP) return;
    size_t mark = path_field(&c->path, STR("resources"));
    check_resource_amounts(c, at->value);
    path_cut(&c->path, mark);
}

check_fn check_resource_claim;
void check_resource_claim(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"resourceClaimName", "resourceClaimTemplateName"};
    unsigned given = 0;
    for (unsigned i = 0; i < 2; i++) {
        struct mp name = check_get(at, fields[i]);
        const char *wrong = name.type == MP_END ? NULL : name_check_dns_subdomain(mp_str(name));
        if (wrong) check_invalid(c, fields[i], name, wrong);
        given += name.type != MP_END;
    }
    if (given == 2)
        check_invalid(c, "", at->object,
                      "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be "
                      "specified");
    if (!given)
        check_invalid(c, "", at->object,
                      "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
}

/* A container may use a whole claim or some of its requests, but not both. Equal entries are left to rules.tsv. */
static bool claim_use_overlaps(struct map *whole, struct map *parts, struct str name, struct mp use)
{
    bool is_part = mp_str(mp_get(use, "request")).n;
    map_put(is_part ? parts : whole, name.p, name.n, whole);
    return map_get(is_part ? whole : parts, name.p, name.n);
}

static void container_claims(struct checker *c, const char *where, struct mp container, void *ctx)
{
    const struct map *of_pod = ctx;
    struct map whole = {0}, parts = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(mp_path(container, "resources.claims")); mp_iter_next(&it);
         i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        mem_auto char *sub = mem_printf("%s.resources.claims[%u]", where, i);
        if (!name.n)
            check_required(c, sub, NULL);
        else if (!map_get(of_pod, name.p, name.n))
            check_add(c, "FieldValueNotFound", sub,
                      "Not found: %s: must be one of the names in pod.spec.resourceClaims",
                      check_quote(c, name));
        else if (claim_use_overlaps(&whole, &parts, name, it.value))
            check_duplicate(c, sub, name);
    }
    map_free(&whole);
    map_free(&parts);
}

/* A container may refer only to claims that are listed in the pod's spec.resourceClaims. */
check_fn check_used_claims;
void check_used_claims(struct checker *c, const struct check_scope *at)
{
    struct map of_pod = {0};
    mp_each(it, at->value) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (name.n) map_put(&of_pod, name.p, name.n, &of_pod);
    }
    if (at->value.count && c->kind == kind_pod &&
        mp_get(mp_get(check_root_metadata(c), "annotations"), MIRROR_ANNOTATION).type != MP_END)
        check_forbidden(c, "resourceClaims", "static pods do not support resource claims");
    check_each_container(c, at->object, container_claims, &of_pod);
    map_free(&of_pod);
}
