/* Reads and writes metadata.managedFields, and finds managers in it. */
#include "kube/apply/managed.h"

#include "base/mem.h"
#include "kube/apply/arena_copy.h"
#include "proto/scalar/timefmt.h"

#include <stdlib.h>

/* If a client sends more managedFields entries than this, its list is ignored. */
enum { MANAGERS_MAX = 1000 };

static bool entry_is(struct mp entry, const char *key, const char *text)
{
    return mp_is(mp_get(entry, key), text);
}

static bool manager_take_shortcut(struct arena *a, struct mp fields,
                                  const struct managers_shortcut *s, struct manager *m)
{
    if (!s || !str_eq(m->api_version, s->writer->api_version)) return false;
    if (s->encoded.n && str_eq(s->encoded, fields.raw)) {
        m->fields = s->known;
        return true;
    }
    const struct type *type = s->writer->served ? s->writer->served->type : s->writer->type;
    return s->touched && typed_read_touched(a, type, fields, s->touched, &m->fields);
}

static int manager_read(struct arena *a, struct mp entry, const struct managers_shortcut *shortcut,
                        struct manager *out, struct error *err)
{
    struct manager m = {
        .name = mp_str(mp_get(entry, "manager")),
        .api_version = mp_str(mp_get(entry, "apiVersion")),
        .time = mp_str(mp_get(entry, "time")),
        .subresource = mp_str(mp_get(entry, "subresource")),
        .applies = entry_is(entry, "operation", "Apply"),
    };
    if (!m.applies && !entry_is(entry, "operation", "Update"))
        return error_set(err, E_INVALID, "operation: Invalid value: must be `Apply` or `Update`");
    if (!entry_is(entry, "fieldsType", "FieldsV1"))
        return error_set(err, E_INVALID, "fieldsType: Invalid value: must be `FieldsV1`");
    if (m.name.n > MANAGER_NAME_MAX)
        return error_set(err, E_INVALID, "manager: Too long: may not be more than %d bytes",
                         MANAGER_NAME_MAX);
    struct mp fields = mp_get(entry, "fieldsV1");
    int rc = manager_take_shortcut(a, fields, shortcut, &m)
                 ? 0
                 : fieldset_read(a, fields, &m.fields, err);
    if (!rc) *out = m;
    return rc;
}

static struct manager *managers_add(struct managers *m)
{
    m->items = arena_grow_array(m->arena, m->items, sizeof *m->items, m->count, &m->cap);
    m->items[m->count] = (struct manager){0};
    return &m->items[m->count++];
}

/* An applier is the same manager in all API versions. */
static int manager_identity_order(const struct manager *a, const struct manager *b)
{
    if (a->applies != b->applies) return a->applies ? -1 : 1;
    int order = str_cmp(a->name, b->name);
    if (!order) order = str_cmp(a->subresource, b->subresource);
    return order || a->applies ? order : str_cmp(a->api_version, b->api_version);
}

static int manager_place_order(const void *x, const void *y)
{
    const struct manager *a = *(const struct manager *const *)x,
                         *b = *(const struct manager *const *)y;
    int order = manager_identity_order(a, b);
    return order ? order : (a > b) - (a < b);
}

/* A client may rename entries so that several have one identity. As in Kubernetes, the last of them counts. */
static void managers_drop_repeated(struct managers *m)
{
    if (m->count < 2) return;
    struct manager **sorted = arena_array(m->arena, struct manager *, m->count);
    bool *is_repeated = arena_array(m->arena, bool, m->count);
    for (uint32_t i = 0; i < m->count; i++) sorted[i] = &m->items[i];
    qsort(sorted, m->count, sizeof(struct manager *), manager_place_order);
    for (uint32_t i = 0; i < m->count; i++)
        is_repeated[sorted[i] - m->items] =
            i + 1 < m->count && !manager_identity_order(sorted[i], sorted[i + 1]);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < m->count; i++)
        if (!is_repeated[i]) m->items[kept++] = m->items[i];
    m->count = kept;
}

static int managers_read_with(struct arena *a, struct mp list,
                              const struct managers_shortcut *shortcut, struct managers *out,
                              struct error *err)
{
    struct managers m = {.arena = a};
    int rc = 0;
    if (list.type != MP_ARRAY && list.type != MP_END && list.type != MP_NIL)
        return error_set(err, E_INVALID, "must be a list");
    for (struct mp_iter it = mp_items(list); !rc && mp_iter_next(&it);)
        rc = manager_read(a, it.value, shortcut, managers_add(&m), err);
    if (rc) return rc;
    managers_drop_repeated(&m);
    *out = m;
    return 0;
}

int managers_read(struct arena *a, struct mp list, struct managers *out, struct error *err)
{
    return managers_read_with(a, list, NULL, out, err);
}

struct managers managers_load(struct arena *a, struct mp live, struct mp given)
{
    return managers_load_with(a, mp_path(live, "metadata.managedFields"), given, NULL);
}

struct managers managers_load_with(struct arena *a, struct mp stored, struct mp given,
                                   const struct managers_shortcut *shortcut)
{
    struct managers m = {.arena = a};
    bool reset = given.type == MP_ARRAY && given.count == 1 && mp_at(given, 0).type == MP_MAP &&
                 mp_at(given, 0).count == 0;
    if (reset) return m;
    bool few = given.type == MP_ARRAY && given.count <= MANAGERS_MAX;
    if (few && managers_read_with(a, given, shortcut, &m, NULL) == 0 && m.count) return m;
    if (managers_read_with(a, stored, shortcut, &m, NULL) == 0) return m;
    return (struct managers){.arena = a};
}

struct manager *managers_find(struct managers *m, const struct writer *w, bool applies)
{
    for (uint32_t i = 0; i < m->count; i++) {
        struct manager *known = &m->items[i];
        if (known->applies == applies && str_eq(known->name, w->manager) &&
            str_eq(known->subresource, w->subresource) &&
            (applies || str_eq(known->api_version, w->api_version)))
            return known;
    }
    return NULL;
}

struct manager *managers_find_or_add(struct managers *m, const struct writer *w, bool applies)
{
    struct manager *known = managers_find(m, w, applies);
    if (known) return known;
    struct manager *new = managers_add(m);
    new->name = w->manager;
    new->api_version = w->api_version;
    new->subresource = w->subresource;
    new->applies = applies;
    return new;
}

static bool managers_have(struct managers *m, const struct manager *wanted)
{
    struct writer w = {.manager = wanted->name,
                       .api_version = wanted->api_version,
                       .subresource = wanted->subresource};
    const struct manager *found = managers_find(m, &w, wanted->applies);
    return found && str_eq(found->api_version, wanted->api_version) &&
           fieldset_equal(&found->fields, &wanted->fields);
}

bool managed_same_owners(struct mp x, struct mp y)
{
    if (str_eq(x.raw, y.raw)) return true;
    struct arena *a = arena_new();
    struct managers one = {0}, other = {0};
    bool same = managers_read(a, x, &one, NULL) == 0 && managers_read(a, y, &other, NULL) == 0 &&
                one.count == other.count;
    for (uint32_t i = 0; same && i < one.count; i++) same = managers_have(&other, &one.items[i]);
    arena_free(a);
    return same;
}

void manager_set_time(struct arena *a, struct manager *m, int64_t now_s)
{
    char time[TIME_TEXT];
    time_format_s(now_s, time);
    m->time = arena_copy_str(a, str_of(time));
}

static int manager_order(const void *x, const void *y)
{
    const struct manager *a = x, *b = y;
    if (a->applies != b->applies) return a->applies ? -1 : 1;
    int order = str_cmp(a->time, b->time);
    if (!order) order = str_cmp(a->name, b->name);
    if (!order) order = str_cmp(a->api_version, b->api_version);
    return order ? order : str_cmp(a->subresource, b->subresource);
}

static void manager_write(const struct manager *m, struct buf *out)
{
    const struct {
        const char *key;
        struct str text;
    } texts[] = {
        {.key = "manager", .text = m->name},
        {.key = "operation", .text = m->applies ? STR("Apply") : STR("Update")},
        {.key = "apiVersion", .text = m->api_version},
        {.key = "time", .text = m->time},
        {.key = "fieldsType", .text = STR("FieldsV1")},
        {.key = "subresource", .text = m->subresource},
    };
    enum { TEXTS = COUNT_OF(texts) };
    uint32_t pairs = 1;
    for (int i = 0; i < TEXTS; i++) pairs += texts[i].text.n > 0;
    mp_put_map(out, pairs);
    for (int i = 0; i < TEXTS; i++) {
        if (!texts[i].text.n) continue;
        mp_put_z(out, texts[i].key);
        mp_put_str(out, texts[i].text);
    }
    mp_put_z(out, "fieldsV1");
    if (m->encoded.n)
        mp_put_raw(out, m->encoded);
    else
        fieldset_write(&m->fields, out);
}

void managers_write(struct managers *m, struct buf *out)
{
    if (m->count > 1) qsort(m->items, m->count, sizeof *m->items, manager_order);
    mp_put_array(out, m->count);
    for (uint32_t i = 0; i < m->count; i++) manager_write(&m->items[i], out);
}
