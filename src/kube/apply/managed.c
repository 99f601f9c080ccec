/* Updates the owners of fields after a write. */
#include "kube/apply/managed_versions.h"

#include "base/mem.h"

#include <stdlib.h>

/* The maximum number of Update entries in managedFields, as in Kubernetes. */
enum { UPDATERS_MAX = 10 };
#define ANCIENT "ancient-changes"

/* Fields that the system writes have no owner. */
static bool managed_is_untracked_metadata(struct str name)
{
    static const struct str names[] = {
        STR("clusterName"), STR("creationTimestamp"), STR("generation"),      STR("managedFields"),
        STR("name"),        STR("namespace"),         STR("resourceVersion"), STR("selfLink"),
        STR("uid"),
    };
    for (size_t i = 0; i < COUNT_OF(names); i++)
        if (str_eq(name, names[i])) return true;
    return false;
}

bool managed_is_metadata(struct typed_view v)
{
    return v.depth == 1 && v.type && strcmp(v.type->name, "apis.meta.v1.ObjectMeta") == 0;
}

bool managed_is_untracked(struct typed_view map, struct str name)
{
    if (map.depth == 0) return str_is(name, "apiVersion") || str_is(name, "kind");
    return managed_is_metadata(map) && managed_is_untracked_metadata(name);
}

static struct fieldset strip_metadata(struct arena *a, const struct fieldset *set)
{
    struct fieldset out = {0};
    for (uint32_t i = 0; i < set->count; i++)
        if (!managed_is_untracked_metadata(set->nodes[i].step.text))
            *fieldset_add(a, &out, set->nodes[i].step) = set->nodes[i];
    return out;
}

struct fieldset managed_strip(struct arena *a, const struct fieldset *set)
{
    struct fieldset out = {0};
    for (uint32_t i = 0; i < set->count; i++) {
        struct fieldset_node node = set->nodes[i];
        if (managed_is_untracked((struct typed_view){0}, node.step.text)) continue;
        if (str_is(node.step.text, "metadata")) {
            node.children = strip_metadata(a, &node.children);
            node.marks = 0;
            if (!node.children.count) continue;
        }
        *fieldset_add(a, &out, node.step) = node;
    }
    return out;
}

void managers_fit_schema(struct managers *m, const struct writer *w)
{
    for (uint32_t i = 0; i < m->count; i++) {
        const struct kind_version *v = version_by_name(w, m->items[i].api_version);
        if (v || !w->served) typed_collapse_atomic(v ? v->type : w->type, &m->items[i].fields);
    }
}

void managers_drop_empty(struct managers *m)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < m->count; i++)
        if (!fieldset_empty(&m->items[i].fields)) m->items[kept++] = m->items[i];
    m->count = kept;
}

/* The entry that collects old ones comes first, so that no second one gets its name. */
static int updater_order(const void *x, const void *y)
{
    const struct manager *a = *(const struct manager *const *)x,
                         *b = *(const struct manager *const *)y;
    int order = str_is(b->name, ANCIENT) - str_is(a->name, ANCIENT);
    if (!order) order = str_cmp(a->time, b->time);
    return order ? order : str_cmp(a->name, b->name);
}

/* Merges `old` into the oldest entry of the same API version, which is renamed to "ancient-changes". Returns false if
 * `old` is itself the oldest entry of its version. */
static bool merge_old_updater(struct managers *m, struct manager **merged, uint32_t *merged_count,
                              struct manager *old)
{
    for (uint32_t i = 0; i < *merged_count; i++) {
        struct manager *first = merged[i];
        if (!str_eq(first->api_version, old->api_version)) continue;
        first->name = STR(ANCIENT);
        first->time = old->time;
        first->subresource = (struct str){0};
        first->fields = fieldset_combine(m->arena, FIELDSET_UNION, &first->fields, &old->fields);
        old->fields = (struct fieldset){0};
        return true;
    }
    merged[(*merged_count)++] = old;
    return false;
}

static void managers_limit_updaters(struct managers *m)
{
    struct manager **updaters = arena_array(m->arena, struct manager *, m->count + 1);
    struct manager **merged = arena_array(m->arena, struct manager *, m->count + 1);
    uint32_t count = 0, merged_count = 0;
    for (uint32_t i = 0; i < m->count; i++)
        if (!m->items[i].applies) updaters[count++] = &m->items[i];
    if (count <= UPDATERS_MAX) return;
    qsort(updaters, count, sizeof(struct manager *), updater_order);
    uint32_t left = count;
    for (uint32_t i = 0; i < count && left > UPDATERS_MAX; i++)
        left -= merge_old_updater(m, merged, &merged_count, updaters[i]);
    managers_drop_empty(m);
}

/* An entry's time is that of the last write that added or changed one of its fields. */
static void managers_track_changes(struct managers *m, struct changes *changes)
{
    const struct writer *w = changes->writer;
    managers_disown_changes(m, NULL, changes);
    struct fieldset taken =
        managed_strip(m->arena, &changes_in_version(changes, w->api_version)->changed);
    if (fieldset_empty(&taken)) return;
    struct manager *self = managers_find_or_add(m, w, false);
    self->fields = fieldset_combine(m->arena, FIELDSET_UNION, &self->fields, &taken);
    manager_set_time(m->arena, self, w->now_s);
    managers_limit_updaters(m);
}

void managers_track_update(struct managers *m, const struct writer *w, struct mp before,
                           struct mp after)
{
    managers_track_changes(
        m, &(struct changes){.arena = m->arena, .writer = w, .before = before, .after = after});
}

/* Loads the managers, with only those parts of their sets parsed that the write can affect. */
static struct managers managers_load_touched(struct changes *c, struct mp given)
{
    struct mp stored = mp_path(c->before, "metadata.managedFields");
    if (stored.type != MP_ARRAY) return managers_load_with(c->arena, stored, given, NULL);
    const struct version_change *seen = changes_in_version(c, c->writer->api_version);
    struct fieldset touched =
        fieldset_combine(c->arena, FIELDSET_UNION, &seen->changed, &seen->removed);
    const struct managers_shortcut shortcut = {.writer = c->writer, .touched = &touched};
    struct managers m = managers_load_with(c->arena, stored, given, &shortcut);
    uint32_t updaters = !managers_find(&m, c->writer, false);
    for (uint32_t i = 0; i < m.count; i++) updaters += !m.items[i].applies;
    /* Merging the oldest entries needs their whole sets. */
    return updaters > UPDATERS_MAX ? managers_load_with(c->arena, stored, given, NULL) : m;
}

void managed_track(const struct writer *w, struct mp before, struct mp after, struct mp given,
                   struct buf *out)
{
    struct arena *a = arena_new();
    struct changes changes = {.arena = a, .writer = w, .before = before, .after = after};
    struct managers m = managers_load_touched(&changes, given);
    managers_fit_schema(&m, w);
    bool fresh = before.type == MP_END && !m.count;
    bool tracked = before.type == MP_END || m.count;
    if (tracked && !(fresh && managers_track_create(&m, w, after)))
        managers_track_changes(&m, &changes);
    if (m.count) managers_write(&m, out);
    arena_free(a);
}
