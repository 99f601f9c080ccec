/* Decodes fields that hold an arbitrary JSON value. In protobuf, each type of such a field has a dedicated message. */
#include "base/mem.h"
#include "kube/protobuf/protobuf_internal.h"
#include "kube/protobuf/protobuf_wire.h"
#include "proto/codec/json.h"
#include "proto/codec/mp.h"

static const struct {
    const char *type; /* The last component of the type's name. */
    enum any_form form;
} any_forms[] = {
    {.type = "CustomResourceSubresourceStatus", .form = ANY_EMPTY},
    {.type = "StorageVersionSpec", .form = ANY_EMPTY},
    {.type = "JSONSchemaPropsOrArray", .form = ANY_OR_LIST},
    {.type = "JSONSchemaPropsOrBool", .form = ANY_OR_BOOL},
    {.type = "JSONSchemaPropsOrStringArray", .form = ANY_OR_STRINGS},
    {.type = "[]string", .form = ANY_TEXTS},
};

enum any_form protobuf_any_form(const struct field *f)
{
    const char *dot = f->scalar_type ? strrchr(f->scalar_type, '.') : NULL;
    const char *last = dot ? dot + 1 : f->scalar_type;
    for (size_t i = 0; last && i < COUNT_OF(any_forms); i++)
        if (strcmp(last, any_forms[i].type) == 0) return any_forms[i].form;
    return ANY_JSON;
}

const struct type *protobuf_any_schema(const struct field *f)
{
    bool beta = strncmp(f->scalar_type, "apiextensions.v1beta1.", 22) == 0;
    return type_by_name(beta ? "apiextensions.v1beta1.JSONSchemaProps"
                             : "apiextensions.v1.JSONSchemaProps");
}

static int any_schema(struct protobuf_decoder *d, const struct field *f, struct str message)
{
    return protobuf_put_message(d, protobuf_any_schema(f), message);
}

/* Decodes a repeated field into a list of strings if `texts` is set, and otherwise into a list of schemas. */
static int any_list(struct protobuf_decoder *d, const struct field *f, struct str message,
                    unsigned number, bool texts)
{
    struct wire item;
    uint32_t count = 0;
    int rc = 0;
    size_t begin = mp_begin(d->out);
    while (!rc && message.n && wire_next(&message, &item)) {
        if (item.number != number || item.kind != WIRE_BYTES) continue;
        if (texts)
            mp_put_str(d->out, item.bytes);
        else
            rc = any_schema(d, f, item.bytes);
        count++;
    }
    mp_end_array(d->out, begin, count);
    return rc;
}

/* Decodes a union that holds either a schema or an alternative to it, which is a bool or a list. */
static int any_union(struct protobuf_decoder *d, const struct field *f, enum any_form form,
                     struct str message)
{
    struct wire w;
    bool schema = wire_find(message, form == ANY_OR_BOOL ? 2 : 1, WIRE_BYTES, &w);
    struct wire other;
    if (form != ANY_OR_BOOL && wire_find(message, 2, WIRE_BYTES, &other))
        return any_list(d, f, message, 2, form == ANY_OR_STRINGS);
    if (schema) return any_schema(d, f, w.bytes);
    if (form == ANY_OR_BOOL)
        mp_put_bool(d->out, wire_find(message, 1, WIRE_VARINT, &w) && w.value);
    else
        mp_put_nil(d->out);
    return 0;
}

int protobuf_put_any(struct protobuf_decoder *d, const struct field *f, struct str message)
{
    enum any_form form = protobuf_any_form(f);
    struct str json = wire_text(message, 1);
    switch (form) {
    case ANY_EMPTY:
        mp_end_map(d->out, mp_begin(d->out), 0);
        return 0;
    case ANY_TEXTS:
        return any_list(d, f, message, 1, true);
    case ANY_JSON:
        if (json.n) return json_parse(json.p, json.n, d->out, d->err);
        mp_put_nil(d->out);
        return 0;
    default:
        return any_union(d, f, form, message);
    }
}
