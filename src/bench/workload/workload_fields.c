#include "bench/workload/workload_fields.h"

#include "proto/codec/yaml.h"
#include "proto/scalar/duration.h"

#include <strings.h>

static bool is_named(struct str key, const char *name, const char *suffix)
{
    size_t n = strlen(name);
    return key.n == n + strlen(suffix) && !strncasecmp(key.p, name, n) &&
           !strncasecmp(key.p + n, suffix, key.n - n);
}

struct mp workload_field_get(struct mp map, const char *name)
{
    for (struct mp_iter it = mp_items(map); it.map && mp_iter_next(&it);)
        if (is_named(it.key, name, "")) return it.value;
    return (struct mp){0};
}

struct mp settings_keep(struct arena *arena, const struct buf *packed)
{
    return mp_read(memcpy(arena_alloc(arena, packed->len), packed->data, packed->len), packed->len);
}

static int read_param_default(struct arena *arena, struct str yaml, struct mp *out,
                              struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    if (!yaml.n) yaml = STR("null");
    int rc = yaml_parse(yaml.p, yaml.n, &packed, err);
    if (rc) return error_wrap(err, rc, "the default after \"|\"");
    *out = settings_keep(arena, &packed);
    return 0;
}

int settings_param(struct settings_reader *r, struct mp reference, struct mp *out,
                   struct error *err)
{
    if (!str_starts(mp_str(reference), "$"))
        return error_set(err, E_INVALID, "must name a parameter, as in $measurePods");
    struct str fallback = {reference.s.p + 1, reference.s.n - 1}, name = {0};
    str_split(&fallback, '|', &name);
    struct mp value = mp_get_str(r->overrides, name);
    if (value.type == MP_END) value = mp_get_str(r->params, name);
    if (value.type == MP_END && fallback.p) return read_param_default(r->arena, fallback, out, err);
    if (value.type == MP_END)
        return error_set(err, E_INVALID, "the workload's params do not define %.*s",
                         STR_ARGS(name));
    map_put(&r->used, name.p, name.n, r);
    *out = value;
    return 0;
}

static bool holds_only_text(struct mp container)
{
    mp_each(it, container)
        if (it.value.type != MP_STR) return false;
    return true;
}

static int check_setting(enum setting_type type, struct mp value, struct error *err)
{
    static const struct {
        enum mp_type type;
        const char *description;
    } wanted[] = {
        [WORKLOAD_TEXT] = {MP_STR, "a string"},
        [WORKLOAD_FLAG] = {MP_BOOL, "true or false"},
        [WORKLOAD_DURATION] = {MP_STR, "a duration, such as 10s"},
        [WORKLOAD_TEXTS] = {MP_ARRAY, "a list of strings"},
        [WORKLOAD_TEXT_MAP] = {MP_MAP, "a map of strings"},
        [WORKLOAD_LIST] = {MP_ARRAY, "a list"},
        [WORKLOAD_MAP] = {MP_MAP, "a map"},
    };
    if (type == WORKLOAD_ANY) return 0;
    if (type == WORKLOAD_COUNT) {
        int64_t n = mp_i64(value, -1);
        if (n >= 0 && n <= WORKLOAD_COUNT_MAX) return 0;
        return error_set(err, E_INVALID, "must be a whole number from 0 to %d", WORKLOAD_COUNT_MAX);
    }
    bool texts = type == WORKLOAD_TEXTS || type == WORKLOAD_TEXT_MAP;
    if (value.type == wanted[type].type && (!texts || holds_only_text(value))) return 0;
    return error_set(err, E_INVALID, "must be %s", wanted[type].description);
}

static int store_setting(struct arena *arena, const struct workload_field *s, struct mp value,
                         void *into, struct error *err)
{
    void *at = (char *)into + s->offset;
    int64_t ns = 0;
    int rc = check_setting(s->type, value, err);
    if (!rc && s->type == WORKLOAD_DURATION) rc = duration_parse(value.s, &ns, err);
    if (!rc && ns < 0) rc = error_set(err, E_INVALID, "must not be negative");
    if (rc) return rc;
    if (s->type == WORKLOAD_TEXT)
        *(const char **)at = value.s.n ? arena_text(arena, value.s) : NULL;
    else if (s->type == WORKLOAD_COUNT || s->type == WORKLOAD_DURATION)
        *(uint64_t *)at = (uint64_t)mp_i64(value, ns);
    else if (s->type == WORKLOAD_FLAG)
        *(bool *)at = value.b;
    else
        *(struct mp *)at = value;
    return 0;
}

static const struct workload_field *find_setting(const struct workload_field *s, unsigned variant,
                                                 struct str key, const char *suffix)
{
    for (; s->name; s++)
        if ((!s->variants || s->variants & variant) && is_named(key, s->name, suffix)) return s;
    return NULL;
}

int workload_fields_read(struct settings_reader *r, const struct workload_field *table,
                         unsigned variant, struct mp map, void *into, struct error *err)
{
    if (map.type == MP_END) return 0;
    if (map.type != MP_MAP) return error_set(err, E_INVALID, "must be a map");
    /* References to parameters are read in a second pass, because they take precedence. */
    for (int references = 0; references < 2; references++) {
        mp_each(it, map) {
            const struct workload_field *plain = find_setting(table, variant, it.key, ""),
                                        *s = plain;
            if (!s && r->params.type == MP_MAP) s = find_setting(table, variant, it.key, "Param");
            if (!s)
                return error_set(err, E_UNSUPPORTED, "the field \"%.*s\" is not supported",
                                 STR_ARGS(it.key));
            if (references != !plain || it.value.type == MP_NIL) continue;
            struct mp value = it.value;
            int rc = plain ? 0 : settings_param(r, it.value, &value, err);
            if (!rc) rc = store_setting(r->arena, s, value, into, err);
            if (rc) return error_wrap(err, rc, "%.*s", STR_ARGS(it.key));
        }
    }
    return 0;
}
