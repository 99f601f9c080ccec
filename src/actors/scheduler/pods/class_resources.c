#include "actors/scheduler/pods/class_resources.h"

#include "base/arena.h"
#include "base/mem.h"
#include "kube/devices/extended_claim.h"
#include "proto/object/pod_claims.h"

#include <stdlib.h>

/* --- which class provides a resource --- */

static struct str provided_resource(const struct object *class)
{
    return mp_str(doc_path(class ? class->body : NULL, "spec.extendedResourceName"));
}

/* Of several classes, the newest wins, and then the first by name, as in Kubernetes. */
static void provider_choose(struct device_index *x, struct world *w, struct str resource)
{
    struct object *best = NULL;
    if (!resource.n) return;
    for (struct actor *a = world_first(w, kind_deviceclass, NULL); a; a = world_next(a, NULL))
        if (str_eq(provided_resource(a->object), resource) &&
            (!best || a->object->id->created_s > best->id->created_s))
            best = a->object;
    object_unref(map_del(&x->providers, resource.p, resource.n));
    if (best) map_put(&x->providers, provided_resource(best).p, resource.n, object_ref(best));
}

void class_providers_changed(struct device_index *x, struct world *w, const struct change *c)
{
    provider_choose(x, w, provided_resource(c->before));
    provider_choose(x, w, provided_resource(c->after));
}

void class_providers_clear(struct device_index *x)
{
    struct object *class;
    for (size_t i = 0; (class = map_next(&x->providers, &i));) object_unref(class);
    map_free(&x->providers);
}

const struct object *class_provider(const struct device_index *x, struct world *w,
                                    struct str resource)
{
    size_t prefix = strlen(CLASS_RESOURCE_PREFIX);
    if (!str_starts(resource, CLASS_RESOURCE_PREFIX))
        return map_get(&x->providers, resource.p, resource.n);
    return world_get(w, kind_deviceclass, NULL,
                     (struct str){resource.p + prefix, resource.n - prefix});
}

/* --- the variants of one pod --- */

struct wanted_resource {
    struct class_resource of;
    uint64_t id;
};

struct class_resources {
    struct arena *memory;
    struct device_index *index;
    struct mp pod_spec;
    struct wanted_resource *wanted; /* They are sorted by name. */
    struct mp *specs;               /* The pod's other claims, and space for one more. */
    uint32_t count, other_count;
    struct claim_variant *variants;
};

static int wanted_order(const void *a, const void *b)
{
    return str_cmp(((const struct wanted_resource *)a)->of.name,
                   ((const struct wanted_resource *)b)->of.name);
}

struct class_resources *class_resources_new(struct device_index *x, struct world *w,
                                            struct mp pod_spec, const struct extended *requests,
                                            const struct mp *others, uint32_t other_count)
{
    struct arena *memory = arena_new();
    struct class_resources *r = arena_new_of(memory, struct class_resources);
    *r = (struct class_resources){
        .memory = memory,
        .index = x,
        .pod_spec = pod_spec,
        .wanted = arena_array(memory, struct wanted_resource, requests->count + 1),
        .specs = arena_array(memory, struct mp, other_count + 1),
        .other_count = other_count};
    for (uint32_t i = 0; i < other_count; i++)
        r->specs[i] = mp_whole(arena_text(memory, others[i].raw), others[i].raw.n);
    for (uint32_t i = 0; i < requests->count; i++) {
        const struct extended_amount *one = &requests->at[i];
        if (!one->has_class) continue;
        const char *class = arena_text(memory, object_name(class_provider(x, w, one->name)));
        r->wanted[r->count++] = (struct wanted_resource){{one->name, str_of(class)}, one->id};
    }
    qsort(r->wanted, r->count, sizeof *r->wanted, wanted_order);
    return r;
}

void class_resources_free(struct class_resources *r)
{
    if (!r) return;
    for (struct claim_variant *v = r->variants; v; v = v->next) {
        buf_free(&v->claimed);
        buf_free(&v->spec);
        buf_free(&v->mappings);
        device_need_unref(r->index, v->need);
    }
    arena_free(r->memory);
}

static struct claim_variant *variant_add(struct class_resources *r, const struct extended *offered)
{
    struct claim_variant *v = arena_new_of(r->memory, struct claim_variant);
    mem_auto struct class_resource *claimed = mem_alloc((r->count + 1) * sizeof *claimed);
    size_t count = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        bool is_claimed = extended_find(offered, r->wanted[i].id) < 0;
        buf_putc(&v->claimed, (char)is_claimed);
        if (is_claimed) claimed[count++] = r->wanted[i].of;
    }
    extended_claim_write(r->pod_spec, claimed, count, &v->spec, &v->mappings);
    uint32_t claims = r->other_count;
    if (v->spec.len) r->specs[claims++] = mp_read_buf(&v->spec);
    if (claims) v->need = device_need_get(r->index, r->specs, claims);
    v->next = r->variants;
    return r->variants = v;
}

const struct claim_variant *class_resources_on(struct class_resources *r,
                                               const struct extended *offered)
{
    for (const struct claim_variant *v = r->variants; v; v = v->next) {
        uint32_t i = 0;
        while (i < r->count && v->claimed.data[i] == (extended_find(offered, r->wanted[i].id) < 0))
            i++;
        if (i == r->count) return v;
    }
    return variant_add(r, offered);
}
