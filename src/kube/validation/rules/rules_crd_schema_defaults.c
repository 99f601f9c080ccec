/* Validates the default values in a CRD schema. As in Kubernetes, those below additionalProperties are not checked. */
#include "base/mem.h"
#include "kube/validation/rules/rules_crd_schema.h"
#include "kube/validation/structural_validate.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

/* The last step from an object to a value within its apiVersion, kind or metadata. */
struct meta_step {
    const struct meta_step *above;
    struct str key; /* This is unset for an item of a list. */
};

/* Appends the smallest container of `value` that has it at the end of these steps. */
static void put_surrounding(const struct meta_step *step, struct mp value, struct buf *out)
{
    buf_auto struct buf container = BUF_INIT;
    if (!step) {
        mp_put(out, value);
        return;
    }
    if (step->key.p) {
        mem_auto char *key = mem_printf("%.*s", STR_ARGS(step->key));
        edit_map((struct mp){0}, &(struct edit){key, value.raw}, 1, &container);
    } else {
        record_write(&container, FIELD_ARRAY(NULL, FIELD_VALUE(NULL, value)));
    }
    put_surrounding(step->above, mp_read_buf(&container), out);
}

/* Returns whether an object that has nothing but this default is valid, and reports it otherwise. */
static bool check_in_meta(struct checker *c, const struct meta_step *step, struct mp value)
{
    static const struct structural object = {.embedded = true};
    buf_auto struct buf part = BUF_INIT, whole = BUF_INIT;
    struct causes found = {0};
    put_surrounding(step, value, &part);
    struct mp given = mp_read_buf(&part);
    record_write(&whole, FIELD_EDIT(NULL, given,
                                    FIELD_IF(mp_get(given, "apiVersion").type == MP_END,
                                             FIELD_TEXT("apiVersion", "v1")),
                                    FIELD_IF(mp_get(given, "kind").type == MP_END,
                                             FIELD_TEXT("kind", "Any"))));
    structural_validate(&object, mp_read_buf(&whole), (struct mp){0}, "", &found);
    bool is_valid = !found.count;
    if (!is_valid) {
        mem_auto char *why = mem_printf("must result in valid metadata: %s: %s",
                                        found.items[0].field, found.items[0].message);
        check_invalid(c, "default", value, why);
    }
    causes_free(&found);
    return is_valid;
}

static void check_default(struct checker *c, const struct structural *s,
                          const struct meta_step *meta)
{
    buf_auto struct buf pruned = BUF_INIT, filled = BUF_INIT;
    struct causes found = {0};
    struct mp value = s->default_value;
    if (!meta) {
        structural_pruned(s, value, (struct str){0}, PRUNE_DEFAULT, &found, &pruned);
        if (found.count) check_invalid(c, "default", value, "must not have unknown fields");
        causes_cut(&found, 0);
    }
    /* Kubernetes does not check the type of an int-or-string default. */
    struct structural untyped = *s;
    if (s->type == STRUCTURAL_INT_OR_STRING) untyped.type = STRUCTURAL_ANY;
    if (!meta || crd_schema_is_lax(c) || check_in_meta(c, meta, value))
        structural_validate(&untyped, value, (struct mp){0}, "default", &found);
    /* Earlier versions checked a default together with the defaults of its fields. */
    if (found.count && crd_schema_is_lax(c)) {
        causes_cut(&found, 0);
        structural_default(s, value, &filled);
        structural_validate(s, mp_read_buf(&filled), (struct mp){0}, "default", &found);
    }
    crd_schema_report(c, &found);
    causes_free(&found);
}

static void check_defaults(struct checker *c, const struct structural *s,
                           const struct meta_step *meta)
{
    if (!s || !s->has_defaults) return;
    if (s->default_value.type != MP_END) check_default(c, s, meta);
    size_t mark = path_field(&c->path, STR("items"));
    check_defaults(c, s->items, meta ? &(struct meta_step){.above = meta} : NULL);
    path_cut(&c->path, mark);
    for (uint32_t i = 0; i < s->property_count; i++) {
        const struct meta_step step = {.above = meta, .key = s->properties[i].name};
        bool is_in_meta = meta || (s->embedded && structural_is_object_field(step.key));
        path_field(&c->path, STR("properties"));
        path_key(&c->path, step.key);
        check_defaults(c, s->properties[i].schema, is_in_meta ? &step : NULL);
        path_cut(&c->path, mark);
    }
}

void crd_schema_check_defaults(struct checker *c, const struct structural *root)
{
    struct structural object = *root;
    object.embedded |= !crd_schema_is_lax(c);
    check_defaults(c, &object, NULL);
}
