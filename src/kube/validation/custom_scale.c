/* Checks that the fields used by the scale subresource of a custom resource have the right types and ranges. */
#include "base/mem.h"
#include "kube/crd/definition.h"
#include "kube/validation/checker.h"

static const char *scale_type(struct mp v)
{
    switch (v.type) {
    case MP_NIL:
        return "<nil>";
    case MP_BOOL:
        return "bool";
    case MP_INT:
    case MP_UINT:
        return "int64";
    case MP_DOUBLE:
        return "float64";
    case MP_STR:
        return "string";
    case MP_ARRAY:
        return "[]interface {}";
    default:
        return "map[string]interface {}";
    }
}

static void scale_wrong_type(struct checker *c, const char *path, struct mp v, const char *needed)
{
    const char *zero = strcmp(needed, "string") == 0 ? "\"\"" : "0";
    mem_auto char *field = mem_printf(".%s", path);
    causes_add(c->causes, "FieldValueInvalid", field,
               "Invalid value: %s: %s accessor error: %s is of the type %s, expected %s", zero,
               field, check_format_value(c, v), scale_type(v), needed);
}

static void scale_number(struct checker *c, const char *path)
{
    struct mp v = mp_path(c->root, path);
    if (v.type == MP_END) return;
    if (v.type != MP_INT && v.type != MP_UINT) {
        scale_wrong_type(c, path, v, "int64");
        return;
    }
    int64_t n = mp_i64(v, INT64_MAX);
    mem_auto char *field = mem_printf(".%s", path);
    if (n < 0)
        causes_add(c->causes, "FieldValueInvalid", field,
                   "Invalid value: %lld: should be a non-negative integer", (long long)n);
    else if (n > INT32_MAX)
        causes_add(c->causes, "FieldValueInvalid", field,
                   "Invalid value: %lld: should be less than or equal to %d", (long long)n,
                   INT32_MAX);
}

void check_custom_scale(struct checker *c)
{
    const struct definition_version *v = definition_of(c->kind);
    if (!v->has_scale) return;
    if (!c->subresource) scale_number(c, v->scale.spec_replicas);
    scale_number(c, v->scale.status_replicas);
    if (!v->scale.selector) return;
    struct mp selector = mp_path(c->root, v->scale.selector);
    if (selector.type != MP_END && selector.type != MP_STR)
        scale_wrong_type(c, v->scale.selector, selector, "string");
}
