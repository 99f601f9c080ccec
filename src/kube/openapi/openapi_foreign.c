#include "kube/openapi/openapi_foreign.h"

#include "base/map.h"

/* --- merging --- */

static uint32_t put_new(struct mp pairs, const char *prefix, struct map *names, struct buf *out)
{
    uint32_t count = 0;
    if (pairs.type != MP_MAP) return 0;
    mp_each(it, pairs) {
        if (it.value.type != MP_MAP || !str_starts(it.key, prefix) ||
            map_put(names, it.key.p, it.key.n, names))
            continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        count++;
    }
    return count;
}

static void put_merged(struct str key, struct mp own, const struct mp *others, size_t count,
                       struct buf *out)
{
    struct map names = {0};
    size_t mark = mp_begin(out);
    uint32_t pairs = put_new(own, "", &names, out);
    for (size_t i = 0; i < count; i++)
        pairs +=
            put_new(mp_get_str(others[i], key), str_is(key, "paths") ? "/apis/" : "", &names, out);
    mp_end_map(out, mark, pairs);
    map_free(&names);
}

void openapi_merge(struct mp own, const struct mp *others, size_t count, struct buf *out)
{
    mp_put_map(out, own.count);
    mp_each(it, own) {
        mp_put_str(out, it.key);
        if (str_is(it.key, "paths") || str_is(it.key, "definitions") ||
            str_is(it.key, "parameters"))
            put_merged(it.key, it.value, others, count, out);
        else
            mp_put(out, it.value);
    }
}

/* --- from version 2 to version 3 --- */

/* Returns the part of a reference that follows `prefix`. The result has p == NULL if the reference does not start with
 * that prefix. */
static struct str referred(struct mp reference, const char *prefix)
{
    struct str text = mp_str(reference);
    size_t n = strlen(prefix);
    return str_starts(text, prefix) ? (struct str){text.p + n, text.n - n} : (struct str){0};
}

static void put_schema(struct mp v, struct buf *out)
{
    static const char place[] = "#/components/schemas/";
    struct str name = referred(v, "#/definitions/");
    if (name.p) {
        mp_put_str_head(out, strlen(place) + name.n);
        buf_puts(out, place);
        buf_append(out, name.p, name.n);
        return;
    }
    if (v.type != MP_MAP && v.type != MP_ARRAY) {
        mp_put(out, v);
        return;
    }
    (v.type == MP_MAP ? mp_put_map : mp_put_array)(out, v.count);
    mp_each(it, v) {
        if (v.type == MP_MAP) mp_put_str(out, it.key);
        put_schema(it.value, out);
    }
}

static void put_query_parameters(struct mp list, struct mp shared, struct buf *out)
{
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    mp_each(it, list) {
        struct str name = referred(mp_get(it.value, "$ref"), "#/parameters/");
        struct mp one = name.p ? mp_get_str(shared, name) : it.value;
        if (!mp_is(mp_get(one, "in"), "query") || mp_get(one, "name").type != MP_STR) continue;
        mp_put_map(out, 2);
        mp_put_z(out, "name");
        mp_put(out, mp_get(one, "name"));
        mp_put_z(out, "in");
        mp_put_z(out, "query");
        count++;
    }
    mp_end_array(out, mark, count);
}

static void put_operation(struct mp operation, struct mp shared, struct buf *out)
{
    uint32_t pairs = 2;
    size_t mark = mp_begin(out);
    mp_put_z(out, "parameters");
    put_query_parameters(mp_get(operation, "parameters"), shared, out);
    mp_put_z(out, "responses");
    mp_put_map(out, 0);
    mp_each(it, operation) {
        if (!str_starts(it.key, "x-") && !str_is(it.key, "operationId") &&
            !str_is(it.key, "description"))
            continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}

static void put_path(struct mp path, struct mp shared, struct buf *out)
{
    uint32_t pairs = 0;
    size_t mark = mp_begin(out);
    mp_each(it, path) {
        if (it.value.type != MP_MAP) continue;
        mp_put_str(out, it.key);
        put_operation(it.value, shared, out);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}

static void put_or_empty(struct mp map, struct buf *out)
{
    if (map.type == MP_MAP)
        put_schema(map, out);
    else
        mp_put_map(out, 0);
}

void openapi_v3_from_v2(struct mp v2, const char *prefix, struct buf *out)
{
    uint32_t paths = 0;
    mp_put_map(out, 4);
    mp_put_z(out, "openapi");
    mp_put_z(out, "3.0.0");
    mp_put_z(out, "info");
    put_or_empty(mp_get(v2, "info"), out);
    mp_put_z(out, "paths");
    size_t mark = mp_begin(out);
    mp_each(it, mp_get(v2, "paths")) {
        if (it.value.type != MP_MAP || !str_starts(it.key, prefix)) continue;
        mp_put_str(out, it.key);
        put_path(it.value, mp_get(v2, "parameters"), out);
        paths++;
    }
    mp_end_map(out, mark, paths);
    mp_put_z(out, "components");
    mp_put_map(out, 1);
    mp_put_z(out, "schemas");
    put_or_empty(mp_get(v2, "definitions"), out);
}
