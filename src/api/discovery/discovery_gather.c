/* Gathers and sorts the served groups, versions and kinds for one discovery response. */
#include "api/discovery/discovery.h"

#include "actors/controllers/api_priorities.h"
#include "api/server/legacy_setting.h"
#include "base/mem.h"
#include "base/search.h"
#include "proto/object/legacy_behavior.h"

#include <stdlib.h>

bool discovery_omits_metrics;

/* One served version of a kind, or one aggregated API. */
struct offer {
    const char *group, *version;
    struct api_priority priority;
    const struct kind_version *kind; /* The kind and version, or NULL for an aggregated API. */
    /* The position in collection order, which is built-in kinds, then custom resources, then aggregated APIs. */
    size_t number;
};

struct offers {
    /* The only group to collect. only_group.p is NULL to collect all groups. */
    struct str only_group;
    const struct api_services *services;
    bool has_legacy_behavior;
    struct offer *items;
    size_t count, cap;
};

/* --- collecting --- */

static bool offers_want(const struct offers *o, const char *group)
{
    return !o->only_group.p || str_is(o->only_group, group);
}

static void offers_add(struct offers *o, struct offer offer)
{
    mem_grow(o->items, o->count, o->cap, 64);
    offer.number = o->count;
    o->items[o->count++] = offer;
}

static void offers_add_kind(struct offers *o, const struct kind_version *v)
{
    struct str group = str_of(v->group), version = str_of(v->version);
    if (!offers_want(o, v->group) || api_services_find(o->services, group, version)) return;
    if (!o->has_legacy_behavior && legacy_behavior_needed_for(v)) return;
    if (discovery_omits_metrics && !o->only_group.p && !v->kind->custom &&
        str_is(group, kind_podmetrics->group))
        return;
    /* Newer clients prefer v1, and would bypass a server that has replaced only v1beta1 of the metrics API. */
    if (str_is(group, kind_podmetrics->group) &&
        api_services_find(o->services, group, STR("v1beta1")))
        return;
    struct api_priority priority = api_priority_of(group, version, v->kind->custom);
    offers_add(o, (struct offer){v->group, v->version, priority, v, 0});
}

static void offers_collect(struct offers *o, const struct definitions *definitions)
{
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        for (unsigned v = 0; v < kind_at(i)->version_count; v++)
            offers_add_kind(o, &kind_at(i)->versions[v]);
    size_t i = o->only_group.p ? definitions_first_of_group(definitions, o->only_group) : 0;
    for (; i < definitions_count(definitions); i++) {
        const struct definition *custom = definitions_at(definitions, i);
        if (!offers_want(o, custom->identity->group)) break;
        for (unsigned v = 0; v < custom->version_count; v++)
            if (custom->versions[v].is_served) offers_add_kind(o, &custom->versions[v].served);
    }
    for (i = 0; i < api_services_count(o->services); i++) {
        const struct api_service *s = api_services_at(o->services, i);
        struct api_priority priority = {s->group_priority, s->version_priority};
        if (offers_want(o, s->group))
            offers_add(o, (struct offer){s->group, s->version, priority, NULL, 0});
    }
}

/* --- sorting --- */

static bool is_built_in(const struct offer *o)
{
    return o->kind && !o->kind->kind->custom;
}

static int by_number(const struct offer *x, const struct offer *y)
{
    return (x->number > y->number) - (x->number < y->number);
}

static int by_group_and_version(const void *a, const void *b)
{
    const struct offer *x = a, *y = b;
    int order = strcmp(x->group, y->group);
    if (!order) order = strcmp(x->version, y->version);
    return order ? order : by_number(x, y);
}

/* Presorts the offers so that the insertion sort in gather_version only ever moves a version past built-in ones. */
static int by_insertion_order(const void *a, const void *b)
{
    const struct offer *x = a, *y = b;
    if (is_built_in(x) || is_built_in(y)) return by_number(x, y);
    if (x->priority.version != y->priority.version)
        return x->priority.version > y->priority.version ? -1 : 1;
    int order = definition_version_compare(x->version, y->version);
    return order ? order : by_number(x, y);
}

/* Clients use the first group that has the resource they look for, so the order matters. */
static int by_priority(const void *a, const void *b)
{
    const struct discovery_group *x = a, *y = b;
    if (x->priority != y->priority) return x->priority > y->priority ? -1 : 1;
    return strcmp(x->name, y->name);
}

/* Inserts a version into the group, ordered by priority. Versions of equal priority follow the Kubernetes order of
 * version names, except that built-in ones keep their insertion order. */
static void gather_version(struct discovery_group *g, const char *version, int priority,
                           bool built_in)
{
    unsigned at = g->count++;
    for (; at > 0; at--) {
        int before = g->priorities[at - 1];
        bool by_name = !built_in && definition_version_compare(g->versions[at - 1], version) > 0;
        if (priority < before || (priority == before && !by_name)) break;
        g->versions[at] = g->versions[at - 1];
        g->priorities[at] = before;
    }
    g->versions[at] = version;
    g->priorities[at] = priority;
}

/* Builds a group from its offers, which must be sorted by version and are overwritten. The group gets the highest
 * priority of any offer, and each version gets the priority of its first offer. */
static struct discovery_group gather_group(struct offer *offers, size_t count)
{
    struct discovery_group g = {.name = offers[0].group, .priority = offers[0].priority.group};
    size_t distinct = 1;
    for (size_t i = 1; i < count; i++) {
        if (offers[i].priority.group > g.priority) g.priority = offers[i].priority.group;
        if (strcmp(offers[i].version, offers[distinct - 1].version) != 0)
            offers[distinct++] = offers[i];
    }
    qsort(offers, distinct, sizeof *offers, by_insertion_order);
    g.versions = mem_alloc(distinct * sizeof *g.versions);
    g.priorities = mem_alloc(distinct * sizeof *g.priorities);
    for (size_t i = 0; i < distinct; i++)
        gather_version(&g, offers[i].version, offers[i].priority.version, is_built_in(&offers[i]));
    return g;
}

/* As in Kubernetes, a stable built-in version lists no custom resources, although they are served. The offers must be
 * sorted by group and version. */
static void offers_drop_shadowed(struct offers *o)
{
    size_t kept = 0;
    for (size_t i = 0; i < o->count; i++) {
        const struct offer *last = kept ? &o->items[kept - 1] : NULL, *next = &o->items[i];
        bool is_shadowed = last && is_built_in(last) && next->kind && !is_built_in(next) &&
                           str_ends(str_of(next->group), ".k8s.io") &&
                           !strcmp(next->version, "v1") && !strcmp(last->group, next->group) &&
                           !strcmp(last->version, next->version);
        if (!is_shadowed) o->items[kept++] = *next;
    }
    o->count = kept;
}

static void gather(const struct api *a, struct str only_group, struct discovery *out)
{
    struct offers o = {.only_group = only_group,
                       .services = a->api_services,
                       .has_legacy_behavior = legacy_setting_is_enabled(a)};
    offers_collect(&o, a->definitions);
    if (o.count) qsort(o.items, o.count, sizeof *o.items, by_group_and_version);
    if (!o.has_legacy_behavior) offers_drop_shadowed(&o);
    struct discovery d = {
        .all = mem_alloc((o.count + 1) * sizeof(const struct kind_version *)),
        .groups = mem_alloc((o.count + 1) * sizeof *d.groups),
        .services = o.services,
        .has_legacy_behavior = o.has_legacy_behavior,
    };
    for (size_t i = 0, first = 0; i < o.count; i++) {
        if (o.items[i].kind) d.all[d.count++] = o.items[i].kind;
        if (i + 1 < o.count && strcmp(o.items[i + 1].group, o.items[i].group) == 0) continue;
        d.groups[d.group_count++] = gather_group(o.items + first, i + 1 - first);
        first = i + 1;
    }
    qsort(d.groups, d.group_count, sizeof *d.groups, by_priority);
    mem_free(o.items);
    *out = d;
}

void discovery_gather(const struct api *a, struct discovery *out)
{
    gather(a, (struct str){0}, out);
}

void discovery_gather_group(const struct api *a, struct str group, struct discovery *out)
{
    gather(a, group.n ? group : STR(""), out);
}

void discovery_free(struct discovery *d)
{
    for (size_t i = 0; i < d->group_count; i++) {
        mem_free(d->groups[i].versions);
        mem_free(d->groups[i].priorities);
    }
    mem_free(d->all);
    mem_free(d->groups);
}

const struct discovery_group *discovery_find_group(const struct discovery *d, struct str name)
{
    for (size_t i = 0; i < d->group_count; i++)
        if (str_is(name, d->groups[i].name)) return &d->groups[i];
    return NULL;
}

static int kind_compare(const struct kind_version *v, struct str group, struct str version)
{
    int order = str_cmp(str_of(v->group), group);
    return order ? order : str_cmp(str_of(v->version), version);
}

const struct kind_version *const *discovery_find_kinds(const struct discovery *d, struct str group,
                                                       struct str version, size_t *count)
{
    size_t first = search_partition(i, d->count, kind_compare(d->all[i], group, version) < 0);
    size_t end = first;
    while (end < d->count && kind_compare(d->all[end], group, version) == 0) end++;
    *count = end - first;
    return d->all + first;
}
