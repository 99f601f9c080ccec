#include "kube/crd/formats.h"

#include "base/map.h"
#include "kube/structural/structural.h"

struct format_search {
    struct map seen;
    crd_format_fn *fn; /* The callback, or NULL while the old CRD is searched. */
    void *ctx;
};

static bool format_is_recognized(struct str format, struct str type)
{
    if (str_is(type, "integer")) return str_is(format, "int32") || str_is(format, "int64");
    if (str_is(type, "number")) return str_is(format, "float") || str_is(format, "double");
    return (!type.n || str_is(type, "string")) && structural_format(format);
}

static void formats_search_schema(struct format_search *s, struct mp schema)
{
    struct str format = mp_str(mp_get(schema, "format"));
    if (format.n && !format_is_recognized(format, mp_str(mp_get(schema, "type"))) &&
        !map_put(&s->seen, format.p, format.n, s) && s->fn)
        s->fn(s->ctx, format);
    mp_each(it, schema) {
        if (str_is(it.key, "items") || str_is(it.key, "additionalProperties") ||
            str_is(it.key, "not"))
            formats_search_schema(s, it.value);
        else if (str_is(it.key, "properties") || str_is(it.key, "allOf") ||
                 str_is(it.key, "anyOf") || str_is(it.key, "oneOf"))
            mp_each(each, it.value) formats_search_schema(s, each.value);
    }
}

static void formats_search_crd(struct format_search *s, struct mp crd)
{
    mp_each(it, mp_path(crd, "spec.versions"))
        formats_search_schema(s, mp_path(it.value, "schema.openAPIV3Schema"));
}

void crd_formats_each_unrecognized(struct mp crd, struct mp old, crd_format_fn *fn, void *ctx)
{
    struct format_search s = {.ctx = ctx};
    formats_search_crd(&s, old);
    s.fn = fn;
    formats_search_crd(&s, crd);
    map_free(&s.seen);
}
