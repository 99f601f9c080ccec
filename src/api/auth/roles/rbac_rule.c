#include "api/auth/roles/rbac_rule.h"

#include "base/mem.h"

/* A string may be as long as a request, so its cost grows by one for every COST_BYTES bytes. */
enum { COST_BYTES = 16 };

static struct rbac_texts texts_read(struct mp list, size_t *cost)
{
    struct rbac_texts t = {0};
    if (list.type != MP_ARRAY || !list.count) return t;
    t.items = mem_alloc(list.count * sizeof *t.items);
    mp_each(it, list) {
        struct str text = mp_str(it.value);
        t.items[t.count++] = text;
        *cost += 1 + text.n / COST_BYTES;
    }
    return t;
}

void rbac_rule_read(struct mp doc, struct rbac_rule *out)
{
    size_t cost = 1;
    *out = (struct rbac_rule){
        .doc = doc,
        .verbs = texts_read(mp_get(doc, "verbs"), &cost),
        .groups = texts_read(mp_get(doc, "apiGroups"), &cost),
        .resources = texts_read(mp_get(doc, "resources"), &cost),
        .names = texts_read(mp_get(doc, "resourceNames"), &cost),
        .paths = texts_read(mp_get(doc, "nonResourceURLs"), &cost),
    };
    out->cost = cost;
}

void rbac_rule_free(struct rbac_rule *r)
{
    mem_free(r->verbs.items);
    mem_free(r->groups.items);
    mem_free(r->resources.items);
    mem_free(r->names.items);
    mem_free(r->paths.items);
}

static bool texts_have(struct rbac_texts t, struct str one)
{
    for (uint32_t i = 0; i < t.count; i++)
        if (str_eq(t.items[i], one)) return true;
    return false;
}

static bool texts_match(struct rbac_texts t, struct str one)
{
    for (uint32_t i = 0; i < t.count; i++)
        if (str_eq(t.items[i], one) || str_is(t.items[i], "*")) return true;
    return false;
}

/* Returns whether `text` equals "resource/subresource". */
static bool resource_is(struct str text, struct str resource, struct str subresource)
{
    return text.n == resource.n + 1 + subresource.n && text.p[resource.n] == '/' &&
           memcmp(text.p, resource.p, resource.n) == 0 &&
           memcmp(text.p + resource.n + 1, subresource.p, subresource.n) == 0;
}

static bool resource_matches(const struct rbac_rule *r, const struct rbac_access *a)
{
    for (uint32_t i = 0; i < r->resources.count; i++) {
        struct str text = r->resources.items[i];
        if (str_is(text, "*")) return true;
        if (!a->subresource.n && str_eq(text, a->resource)) return true;
        if (a->subresource.n && (resource_is(text, a->resource, a->subresource) ||
                                 resource_is(text, STR("*"), a->subresource)))
            return true;
    }
    return false;
}

/* A trailing asterisk matches any suffix. */
static bool path_matches(struct rbac_texts paths, struct str path)
{
    for (uint32_t i = 0; i < paths.count; i++) {
        struct str text = paths.items[i];
        if (str_eq(text, path)) return true;
        if (!str_ends(text, "*")) continue;
        while (text.n && text.p[text.n - 1] == '*') text.n--;
        if (path.n >= text.n && (!text.n || memcmp(path.p, text.p, text.n) == 0)) return true;
    }
    return false;
}

bool rbac_rule_allows(const struct rbac_rule *r, const struct rbac_access *a)
{
    if (!texts_match(r->verbs, a->verb)) return false;
    if (a->path.p) return path_matches(r->paths, a->path);
    return texts_match(r->groups, a->group) && resource_matches(r, a) &&
           (!r->names.count || (!a->all_names && texts_have(r->names, a->name)));
}

static bool each_verb(const struct rbac_rule *r, struct rbac_access *a, rbac_access_fn *fn,
                      void *ctx)
{
    for (uint32_t i = 0; i < r->verbs.count; i++) {
        a->verb = r->verbs.items[i];
        if (!fn(ctx, a)) return false;
    }
    return true;
}

static bool each_name(const struct rbac_rule *r, struct rbac_access *a, rbac_access_fn *fn,
                      void *ctx)
{
    a->all_names = !r->names.count;
    if (a->all_names) return each_verb(r, a, fn, ctx);
    for (uint32_t i = 0; i < r->names.count; i++) {
        a->name = r->names.items[i];
        if (!each_verb(r, a, fn, ctx)) return false;
    }
    return true;
}

bool rbac_rule_each(const struct rbac_rule *r, rbac_access_fn *fn, void *ctx)
{
    for (uint32_t g = 0; g < r->groups.count; g++)
        for (uint32_t i = 0; i < r->resources.count; i++) {
            struct rbac_access a = {.group = r->groups.items[g],
                                    .subresource = r->resources.items[i]};
            str_split(&a.subresource, '/', &a.resource);
            if (!each_name(r, &a, fn, ctx)) return false;
        }
    for (uint32_t i = 0; i < r->paths.count; i++) {
        struct rbac_access a = {.path = r->paths.items[i]};
        if (!each_verb(r, &a, fn, ctx)) return false;
    }
    return true;
}
