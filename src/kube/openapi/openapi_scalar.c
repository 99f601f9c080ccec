#include "kube/openapi/openapi_scalar.h"

#include "base/mem.h"

#include <assert.h>

static void scalar_put(struct spec *s, const char *type, const char *format)
{
    spec_put(s, "type", type);
    if (format) spec_put(s, "format", format);
}

void openapi_put_scalar(struct spec *s, unsigned scalar)
{
    static const struct {
        const char *type, *format;
    } plain[] = {
        [SCALAR_STRING] = {.type = "string", .format = NULL},
        [SCALAR_INT32] = {.type = "integer", .format = "int32"},
        [SCALAR_INT64] = {.type = "integer", .format = "int64"},
        [SCALAR_BOOL] = {.type = "boolean", .format = NULL},
        [SCALAR_DOUBLE] = {.type = "number", .format = "double"},
        [SCALAR_BYTES] = {.type = "string", .format = "byte"},
        [SCALAR_ANY] = {.type = "object", .format = NULL},
    };
    assert(scalar < COUNT_OF(plain) && plain[scalar].type);
    scalar_put(s, plain[scalar].type, plain[scalar].format);
}

static const struct {
    const char *name, *type, *format; /* A NULL `type` allows any value. */
    const char *also; /* A second type that the value may have. Only OpenAPI 3 lists it. */
    const char *description;
} scalar_named[] = {
    {.name = "api.resource.Quantity",
     .type = "string",
     .also = "number",
     .description = "An amount: a number with a suffix such as m, k, Mi or G."},
    {.name = "apis.meta.v1.FieldsV1",
     .type = "object",
     .description =
         "A set of fields as a tree: \"f:name\" is a field, \"k:{...}\" an item of a list."},
    {.name = "apis.meta.v1.MicroTime",
     .type = "string",
     .format = "date-time",
     .description = "A time with microseconds."},
    {.name = "apis.meta.v1.Patch",
     .type = "object",
     .description = "A patch, in the form that its media type names."},
    {.name = "apis.meta.v1.Time",
     .type = "string",
     .format = "date-time",
     .description = "A time in seconds, in the form of RFC 3339."},
    {.name = "apiextensions.v1.CustomResourceSubresourceStatus",
     .type = "object",
     .description = "Enables the status subresource; it has no fields."},
    {.name = "apiextensions.v1.JSON", .description = "Any JSON value."},
    {.name = "apiextensions.v1.JSONSchemaPropsOrArray",
     .description = "A schema or a list of schemas."},
    {.name = "apiextensions.v1.JSONSchemaPropsOrBool", .description = "A schema or a boolean."},
    {.name = "apiextensions.v1.JSONSchemaPropsOrStringArray",
     .description = "A schema or a list of strings."},
    {.name = "apiextensions.v1beta1.CustomResourceSubresourceStatus",
     .type = "object",
     .description = "Enables the status subresource; it has no fields."},
    {.name = "apiextensions.v1beta1.JSON", .description = "Any JSON value."},
    {.name = "apiextensions.v1beta1.JSONSchemaPropsOrArray",
     .description = "A schema or a list of schemas."},
    {.name = "apiextensions.v1beta1.JSONSchemaPropsOrBool",
     .description = "A schema or a boolean."},
    {.name = "apiextensions.v1beta1.JSONSchemaPropsOrStringArray",
     .description = "A schema or a list of strings."},
    {.name = "internal.v1alpha1.StorageVersionSpec",
     .type = "object",
     .description = "Empty: the status has all the data."},
    {.name = "runtime.RawExtension", .type = "object", .description = "An object of any kind."},
    {.name = "util.intstr.IntOrString",
     .type = "string",
     .format = "int-or-string",
     .also = "integer",
     .description = "An integer or a string, such as a port or its name, a count or a percentage."},
};
enum { SCALARS_NAMED = COUNT_OF(scalar_named) };

uint32_t openapi_scalar_bit(const char *name)
{
    for (unsigned i = 0; name && i < SCALARS_NAMED; i++)
        if (strcmp(name, scalar_named[i].name) == 0) return UINT32_C(1) << i;
    return 0;
}

static void scalar_put_one_of(struct spec *s, const char *type, const char *also)
{
    spec_key(s, "oneOf");
    spec_list(s);
    spec_map(s);
    spec_put(s, "type", also);
    spec_end(s);
    spec_map(s);
    spec_put(s, "type", type);
    spec_end(s);
    spec_end(s);
}

void openapi_put_scalars(struct spec *s, uint32_t bits)
{
    for (unsigned i = 0; i < SCALARS_NAMED; i++) {
        if (!(bits >> i & 1)) continue;
        buf_auto struct buf name = BUF_INIT;
        openapi_type_name(scalar_named[i].name, &name);
        spec_key(s, name.data);
        spec_map(s);
        spec_put(s, "description", scalar_named[i].description);
        if (s->v3 && scalar_named[i].also) {
            if (scalar_named[i].format) spec_put(s, "format", scalar_named[i].format);
            scalar_put_one_of(s, scalar_named[i].type, scalar_named[i].also);
        } else if (scalar_named[i].type) {
            scalar_put(s, scalar_named[i].type, scalar_named[i].format);
        }
        spec_end(s);
    }
}
