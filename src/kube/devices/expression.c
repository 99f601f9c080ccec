#include "kube/devices/expression.h"

#include "base/mem.h"
#include "kube/cel/opaque.h"

/* An evaluation cannot be interrupted, so it gets a fraction of the work that other expressions may do. A device has at
 * most 32 short values, which no reasonable selector needs that long for. */
enum { EXPRESSION_WORK_MAX = CEL_WORK_MAX / 20 };

/* The sizes are the limits of a ResourceSlice, from which the cost of an expression is estimated. */
static const struct cel_type flag_type = {.kind = CEL_BOOL, .size_max = 1};
static const struct cel_type domain_type = {.kind = CEL_STRING, .size_max = 63};
static const struct cel_type id_type = {.kind = CEL_STRING, .size_max = 32};
static const struct cel_type attribute_type = {.kind = CEL_DYN, .size_max = 64};
static const struct cel_type capacity_type = {.kind = CEL_QUANTITY};
static const struct cel_type attributes_type = {
    .kind = CEL_MAP, .key = &id_type, .item = &attribute_type, .size_max = 32};
static const struct cel_type capacities_type = {
    .kind = CEL_MAP, .key = &id_type, .item = &capacity_type, .size_max = 32};
static const struct cel_type attribute_domains_type = {
    .kind = CEL_MAP, .key = &domain_type, .item = &attributes_type, .size_max = 32};
static const struct cel_type capacity_domains_type = {
    .kind = CEL_MAP, .key = &domain_type, .item = &capacities_type, .size_max = 32};

#define LITERAL(text)     .p = (text), .n = sizeof(text) - 1
#define FIELD_NAMED(text) .name = {LITERAL(text)}, .key = {LITERAL(text)}

static const struct cel_field device_fields[] = {
    {FIELD_NAMED("allowMultipleAllocations"), .type = &flag_type},
    {FIELD_NAMED("attributes"), .type = &attribute_domains_type},
    {FIELD_NAMED("capacity"), .type = &capacity_domains_type},
    {FIELD_NAMED("driver"), .type = &domain_type},
};
static const struct cel_type device_type = {.kind = CEL_OBJECT,
                                            .name = {LITERAL("kubernetes.DRADevice")},
                                            .fields = device_fields,
                                            .field_count = COUNT_OF(device_fields)};

int device_expression_compile(struct str text, bool is_new, struct cel_program **out,
                              struct error *err)
{
    const struct cel_variable device = {STR("device"), &device_type};
    const struct cel_environment env = {.variables = &device,
                                        .variable_count = 1,
                                        .version = is_new ? CEL_VERSION_NEW : CEL_VERSION_ALL,
                                        .strict = is_new,
                                        .selects_devices = true};
    struct cel_program *program;
    if (cel_compile(&env, text, &program, err))
        return error_wrap(err, E_INVALID, "compilation failed");
    const struct cel_type *type = cel_program_type(program);
    if (type->kind == CEL_BOOL || type->kind == CEL_DYN) {
        *out = program;
        return 0;
    }
    buf_auto struct buf name = BUF_INIT;
    cel_type_write(type, &name);
    cel_program_free(program);
    return error_set(err, E_INVALID, "must evaluate to bool or the unknown type, not %s",
                     name.data);
}

static struct cel_value attribute_read(struct cel_run *run, struct mp attribute)
{
    struct mp_iter it = mp_items(attribute);
    if (!mp_iter_next(&it)) return cel_fail(run, "unsupported attribute value");
    if (str_is(it.key, "version")) return cel_semver_of(run, mp_str(it.value));
    return cel_read(run, it.value, NULL);
}

static struct cel_value capacity_read(struct cel_run *run, struct mp capacity)
{
    return cel_quantity_of(run, mp_str(mp_get(capacity, "value")));
}

struct domain_values {
    struct str name;
    struct cel_builder pairs;
};

/* Groups attributes or capacities by the domains of their names. A name without a domain has that of the driver. */
static struct cel_value domains_read(struct cel_run *run, struct str driver, struct mp values,
                                     struct cel_value (*convert)(struct cel_run *, struct mp))
{
    struct domain_values *domains =
        cel_new(run, struct domain_values, mp_items(values).left + (size_t)1);
    struct cel_builder pairs = {0};
    uint32_t count = 0;
    for (struct mp_iter it = mp_items(values); domains && mp_iter_next(&it);) {
        struct str id = it.key, domain = driver;
        if (id.n && memchr(id.p, '/', id.n)) str_split(&id, '/', &domain);
        uint32_t i = 0;
        while (i < count && !str_eq(domains[i].name, domain)) i++;
        if (i == count) domains[count++].name = domain;
        cel_add(run, &domains[i].pairs, cel_string(id));
        cel_add(run, &domains[i].pairs, convert(run, it.value));
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct cel_builder *own = &domains[i].pairs;
        cel_add(run, &pairs, cel_string(domains[i].name));
        cel_add(run, &pairs, cel_map(run, own->items, own->count / 2, false));
    }
    struct cel_value map = cel_map(run, pairs.items, pairs.count / 2, false);
    map.has_default = true;
    return map;
}

int device_expression_matches(const struct cel_program *program, struct str driver,
                              struct mp device, bool *matches, uint64_t *steps, struct error *err)
{
    const uint64_t work_before = CEL_WORK_MAX - EXPRESSION_WORK_MAX;
    struct cel_run *run = cel_run_new(CEL_COST_CALL);
    run->work = work_before;
    const struct cel_value fields[] = {
        cel_bool(mp_bool(mp_get(device, "allowMultipleAllocations"), false)),
        domains_read(run, driver, mp_get(device, "attributes"), attribute_read),
        domains_read(run, driver, mp_get(device, "capacity"), capacity_read),
        cel_string(driver),
    };
    const struct cel_value value = {
        .kind = CEL_OBJECT, .count = COUNT_OF(fields), .type = &device_type, .items = fields};
    struct cel_value result = cel_evaluate(run, program, &value, CEL_COST_CALL);
    int rc = 0;
    if (cel_is_error(result))
        rc = error_set(err, E_INVALID, "CEL runtime error: %.*s", STR_ARGS(result.s));
    else if (result.kind != CEL_BOOL)
        rc = error_set(err, E_INVALID, "CEL result of type %s could not be converted to bool",
                       cel_kind_name(result.kind));
    else
        *matches = result.b;
    /* The work varies slightly with the seed of the hash tables, so small amounts of it are not counted. */
    uint64_t work = (run->work - work_before) / 4096 * 4096;
    *steps += 100 + 2 * run->total + 4 * work + run->memory_used / 32;
    cel_run_free(run);
    return rc;
}
