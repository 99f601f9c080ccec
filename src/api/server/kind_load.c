#include "api/server/kind_load.h"

#include "api/server/core_access.h"
#include "base/inbox_budget.h"
#include "base/mem.h"

struct load {
    struct gate_query query;
    struct api *api;
    const struct kind *kind;
    void (*put)(void *table, const struct object *o);
    void *table;
    struct object **objects;
    size_t count, at;
};

/* Runs on the core thread. */
static void load_on_core(struct gate_query *a, struct system *s)
{
    struct load *l = container_of(a, struct load, query);
    struct world *w = system_world(s);
    l->objects = mem_alloc((world_count(w, l->kind) + 1) * sizeof(struct object *));
    for (struct actor *actor = world_first(w, l->kind, NULL); actor;
         actor = world_next(actor, NULL))
        l->objects[l->count++] = object_ref(actor->object);
}

static void load_done(struct gate_query *a, int status)
{
    struct load *l = container_of(a, struct load, query);
    while (!status && l->at < l->count) {
        l->put(l->table, l->objects[l->at++]);
        l->api->is_loading = true;
        if (inbox_task_yields()) return;
    }
    l->api->is_loading = false;
    objects_free(l->objects, l->count);
    mem_free(l);
}

void kind_load(struct api *a, const struct kind *kind,
               void (*put)(void *table, const struct object *o), void *table)
{
    struct load *l = mem_new(struct load);
    *l = (struct load){.api = a, .kind = kind, .put = put, .table = table};
    l->query = (struct gate_query){.on_core = load_on_core, .done = load_done};
    api_query(a, &l->query, FRESH_ANY);
}
