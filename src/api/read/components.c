/* Serves componentstatuses: the scheduler and the controller manager, which run on the leader, and each master's copy
 * of the log, which is listed as "etcd-N". These objects are not stored; each master reports its own view. */
#include "api/read/filter.h"
#include "api/read/handlers.h"
#include "api/read/list.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

#include <stdio.h>

enum { COMPONENTS_MAX = GATE_MEMBERS_MAX + 2 };

static struct doc *component_body(const char *error)
{
    struct record_field healthy =
        RECORD(FIELD_TEXT("type", "Healthy"), FIELD_TEXT("status", error ? "False" : "True"),
               error ? FIELD_TEXT("error", error) : FIELD_TEXT("message", "ok"));
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_NONE), FIELD_ARRAY("conditions", healthy));
}

/* `error` says why the component is unhealthy, and is NULL if it is healthy. */
static struct object *component_new(const char *name, const char *error)
{
    struct ident *id = ident_new(kind_component, NULL, str_of(name));
    return object_new(id, component_body(error), NULL);
}

static struct object *component_master(const struct gate_status *info, unsigned i)
{
    char name[24], error[128];
    const struct gate_member *m = &info->members[i];
    snprintf(name, sizeof name, "etcd-%u", i);
    snprintf(error, sizeof error, "%s has no connection to %s", info->self, m->name);
    return component_new(name, m->up ? NULL : error);
}

/* Stores the components in `out`, sorted by name, and returns their number. */
static size_t components_make(const struct gate_status *info, struct object **out)
{
    size_t count = 0;
    const char *error = info->leader[0] ? NULL : "there is no leader among the masters";
    if (!info->member_count) return 0; /* A historical state has no members. */
    out[count++] = component_new("controller-manager", error);
    for (unsigned i = 0; i < info->member_count; i++) out[count++] = component_master(info, i);
    out[count++] = component_new("scheduler", error);
    return count;
}

static void component_answer(struct request *r, struct fetch *f)
{
    struct object *all[COMPONENTS_MAX];
    struct object *found = NULL;
    size_t count = components_make(f->status, all);
    for (size_t i = 0; i < count; i++)
        if (str_eq(object_name(all[i]), r->route.name)) found = all[i];
    if (found)
        reply_object(r, 200, found);
    else
        reply_not_found(r);
    for (size_t i = 0; i < count; i++) object_unref(all[i]);
}

static void components_answer(struct request *r, struct fetch *f)
{
    struct filter filter;
    struct object *all[COMPONENTS_MAX];
    if (!filter_parse(r, &filter)) return;
    size_t count = components_make(f->status, all), kept = 0;
    struct object **objects = mem_alloc((count + 1) * sizeof(struct object *));
    for (size_t i = 0; i < count; i++)
        if (filter_matches(&filter, all[i]))
            objects[kept++] = all[i];
        else
            object_unref(all[i]);
    filter_free(&filter);
    list_reply(r, f->revision, objects, kept);
}

/* This handler also works while there is no leader. */
void serve_components(struct request *r)
{
    fetch_start(r, NULL, (struct str){0}, (struct str){0}, FRESH_ANY,
                r->route.name.p ? component_answer : components_answer);
}
