#include "kube/apply/managed_scale.h"

#include "kube/apply/managed_versions.h"
#include "kube/crd/definition.h"
#include "proto/record/record.h"

#define SCALE_VERSION  "autoscaling/v1"
#define SCALE_REPLICAS "spec.replicas"

struct writer managed_scale_writer(const struct writer *of_object)
{
    return (struct writer){.type = type_by_name("autoscaling.v1.Scale"),
                           .manager = of_object->manager,
                           .api_version = STR(SCALE_VERSION),
                           .subresource = of_object->subresource,
                           .now_s = of_object->now_s};
}

/* Each version of a custom resource may keep its replica count in a different field. */
static struct fieldset scale_replicas_in(struct arena *a, const struct scaled_object *o,
                                         struct str api_version)
{
    const struct kind_version *v = version_by_name(&o->writer, api_version);
    const char *path = o->replicas_path;
    if (v && v->kind->custom) path = definition_of(v->kind)->scale.spec_replicas;
    return path ? fieldset_of_path(a, str_of(path)) : (struct fieldset){0};
}

static bool scale_owns(struct arena *a, const struct manager *m, const struct fieldset *replicas)
{
    return fieldset_combine(a, FIELDSET_INTERSECTION, &m->fields, replicas).count;
}

static struct manager *scale_entry_of(struct managers *in, const struct manager *m,
                                      struct str api_version)
{
    struct writer w = {
        .manager = m->name, .api_version = api_version, .subresource = m->subresource};
    return managers_find_or_add(in, &w, m->applies);
}

void managed_to_scale(const struct scaled_object *o, struct buf *out)
{
    struct arena *a = arena_new();
    struct managers of_object = managers_load(a, o->doc, (struct mp){0}), of_scale = {.arena = a};
    for (uint32_t i = 0; i < of_object.count; i++) {
        const struct manager *m = &of_object.items[i];
        struct fieldset replicas = scale_replicas_in(a, o, m->api_version);
        if (!scale_owns(a, m, &replicas)) continue;
        struct manager *entry = scale_entry_of(&of_scale, m, STR(SCALE_VERSION));
        entry->fields = fieldset_of_path(a, STR(SCALE_REPLICAS));
        entry->time = m->time;
    }
    if (of_scale.count) managers_write(&of_scale, out);
    arena_free(a);
}

/* Takes the replica count away from those managers of the object that own nothing in the Scale. The other owners keep
 * it, and their entries in `of_scale` are emptied. */
static void scale_disown(const struct scaled_object *o, struct managers *of_object,
                         struct managers *of_scale)
{
    struct arena *a = of_object->arena;
    for (uint32_t i = 0; i < of_object->count; i++) {
        struct manager *m = &of_object->items[i];
        struct fieldset replicas = scale_replicas_in(a, o, m->api_version);
        if (!scale_owns(a, m, &replicas)) continue;
        struct manager *entry = scale_entry_of(of_scale, m, STR(SCALE_VERSION));
        if (!entry->fields.count)
            m->fields = fieldset_combine(a, FIELDSET_DIFFERENCE, &m->fields, &replicas);
        entry->fields = (struct fieldset){0};
    }
}

void managed_from_scale(const struct scaled_object *o, struct mp of_scale, struct buf *out)
{
    struct arena *a = arena_new();
    struct managers of_object = managers_load(a, o->doc, (struct mp){0});
    struct managers owners = managers_load(a, (struct mp){0}, of_scale);
    struct fieldset in_scale = fieldset_of_path(a, STR(SCALE_REPLICAS));
    scale_disown(o, &of_object, &owners);
    for (uint32_t i = 0; i < owners.count; i++)
        if (scale_owns(a, &owners.items[i], &in_scale))
            scale_entry_of(&of_object, &owners.items[i], o->writer.api_version)->fields =
                fieldset_of_path(a, str_of(o->replicas_path));
    managers_drop_empty(&of_object);
    if (of_object.count) managers_write(&of_object, out);
    arena_free(a);
}

/* A Scale omits a replica count of 0. As in Kubernetes, writing 0 therefore removes the field, which then has no
 * owner. */
static void scale_put(int64_t replicas, const struct buf *managed, struct buf *out)
{
    record_write(out, RECORD(FIELD_MAP("metadata", FIELD_IF(managed->len,
                                                            FIELD_VALUE("managedFields", managed))),
                             FIELD_MAP("spec", OMIT_EMPTY(FIELD_INT("replicas", replicas)))));
}

void managed_track_scale(const struct scaled_object *o, int64_t replicas, struct buf *out)
{
    buf_auto struct buf owners = BUF_INIT, before = BUF_INIT, after = BUF_INIT, next = BUF_INIT;
    struct writer writer = managed_scale_writer(&o->writer);
    managed_to_scale(o, &owners);
    scale_put(mp_i64(mp_path(o->doc, o->replicas_path), 0), &owners, &before);
    scale_put(replicas, &owners, &after);
    managed_track(&writer, mp_read_buf(&before), mp_read_buf(&after), (struct mp){0}, &next);
    managed_from_scale(o, mp_read_buf(&next), out);
}
