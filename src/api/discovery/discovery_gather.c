/* Gathers and sorts what is served, for one answer. */
#include "api/discovery/discovery.h"

#include "actors/controllers/api_priorities.h"
#include "base/mem.h"

static size_t gather_size(const struct definitions *definitions)
{
    size_t n = 0;
    for (unsigned i = 0; i < kind_builtin_count(); i++) n += kind_at(i)->version_count;
    for (size_t i = 0; i < definitions_count(definitions); i++)
        n += definitions_at(definitions, i)->version_count;
    return n;
}

/* Clients use the first group that has the resource they look for, so the order matters. */
static bool group_goes_before(int priority, const char *name, const struct discovery_group *other)
{
    return priority != other->priority ? priority > other->priority : strcmp(name, other->name) < 0;
}

/* A group has the highest priority that any of its versions gives it. */
static struct discovery_group *gather_group(struct discovery *d, const char *name, int priority)
{
    size_t at = d->group_count;
    while (at > 0 && strcmp(d->groups[at - 1].name, name) != 0) at--; /* mostly the last one */
    if (at && d->groups[at - 1].priority >= priority) return &d->groups[at - 1];
    struct discovery_group g = at ? d->groups[at - 1] : (struct discovery_group){.name = name};
    g.priority = priority;
    for (at = at ? at - 1 : d->group_count++;
         at > 0 && group_goes_before(priority, name, &d->groups[at - 1]); at--)
        d->groups[at] = d->groups[at - 1];
    d->groups[at] = g;
    return &d->groups[at];
}

/* By priority; then in Kubernetes' order of version names, or for built-in ones as they come. */
static void gather_version(struct discovery_group *g, const char *version, int priority,
                           bool built_in)
{
    for (unsigned i = 0; i < g->count; i++)
        if (strcmp(g->versions[i], version) == 0) return;
    if (g->count == g->cap) {
        g->cap = g->cap ? 2 * g->cap : 4;
        g->versions = mem_resize(g->versions, g->cap * sizeof *g->versions);
        g->priorities = mem_resize(g->priorities, g->cap * sizeof *g->priorities);
    }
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

static void gather_one(struct discovery *d, const struct kind_version *v)
{
    struct str group = {v->group, strlen(v->group)}, version = {v->version, strlen(v->version)};
    if (api_services_find(d->services, group, version)) return;
    d->all[d->count++] = v;
    struct api_priority p = api_priority_of(group, version, v->kind->custom);
    gather_version(gather_group(d, v->group, p.group), v->version, p.version, !v->kind->custom);
}

void discovery_gather(const struct definitions *definitions, const struct api_services *services,
                      struct discovery *out)
{
    size_t size = gather_size(definitions) + api_services_count(services);
    struct discovery d = {
        .all = mem_alloc((size + 1) * sizeof(const struct kind_version *)),
        .groups = mem_alloc((size + 1) * sizeof *d.groups),
        .services = services,
    };
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        for (unsigned v = 0; v < kind_at(i)->version_count; v++)
            gather_one(&d, &kind_at(i)->versions[v]);
    for (size_t i = 0; i < definitions_count(definitions); i++) {
        const struct definition *custom = definitions_at(definitions, i);
        for (unsigned v = 0; v < custom->version_count; v++)
            if (custom->versions[v].is_served) gather_one(&d, &custom->versions[v].served);
    }
    for (size_t i = 0; i < api_services_count(services); i++) {
        const struct api_service *s = api_services_at(services, i);
        gather_version(gather_group(&d, s->group, s->group_priority), s->version,
                       s->version_priority, false);
    }
    *out = d;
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
