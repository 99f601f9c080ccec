/* Lookups in the tables that tools/schemagen.py generates. */
#include "proto/schema/schema.h"

#include "base/mem.h"
#include "proto/schema/schema_custom.h"
#include "proto/schema/schema_tables.h"

#include <stdlib.h>

unsigned kind_builtin_count(void)
{
    return schema_kind_count;
}

unsigned kind_count(void)
{
    return schema_kind_count + schema_custom_count();
}

const struct kind *kind_at(unsigned index)
{
    if (index < schema_kind_count) return &schema_kinds[index];
    return schema_custom_at(index - schema_kind_count);
}

/* The tables are sorted, so that bsearch finds an entry by its names. */
static int order_kind(const void *key, const void *entry)
{
    return str_cmp(*(const struct str *)key, str_of(((const struct kind *)entry)->key));
}

const struct kind *kind_builtin_by_key(struct str key)
{
    return bsearch(&key, schema_kinds, schema_kind_count, sizeof *schema_kinds, order_kind);
}

const struct kind *kind_by_key(struct str key)
{
    const struct kind *k = kind_builtin_by_key(key);
    return k ? k : schema_custom(key);
}

bool kind_known(struct str key)
{
    return kind_builtin_by_key(key) || schema_custom_known(key);
}

static const struct kind *schema_found(unsigned kind, unsigned at, const struct kind_version **out)
{
    if (out) *out = &schema_kinds[kind].versions[at];
    return &schema_kinds[kind];
}

static int order_path(const void *key, const void *entry)
{
    const struct str *names = key; /* The key is an array of group, version and resource. */
    const struct path_entry *e = entry;
    int order = str_cmp(names[0], str_of(e->group));
    if (!order) order = str_cmp(names[1], str_of(e->version));
    return order ? order : str_cmp(names[2], str_of(e->resource));
}

const struct kind *kind_by_path(struct str group, struct str version, struct str resource,
                                const struct kind_version **out_version)
{
    const struct str names[] = {group, version, resource};
    const struct path_entry *e =
        bsearch(names, schema_paths, schema_path_count, sizeof *schema_paths, order_path);
    return e ? schema_found(e->kind, e->at, out_version) : NULL;
}

static int order_gvk(const void *key, const void *entry)
{
    const struct str *names = key; /* The key is an array of apiVersion and kind. */
    const struct gvk_entry *e = entry;
    int order = str_cmp(names[0], str_of(e->api_version));
    return order ? order : str_cmp(names[1], str_of(e->name));
}

const struct kind *kind_by_gvk(struct str api_version, struct str kind,
                               const struct kind_version **out_version)
{
    const struct str names[] = {api_version, kind};
    const struct gvk_entry *e =
        bsearch(names, schema_gvks, schema_gvk_count, sizeof *schema_gvks, order_gvk);
    return e ? schema_found(e->kind, e->at, out_version) : NULL;
}

static int order_type(const void *name, const void *entry)
{
    return strcmp(name, ((const struct type *)entry)->name);
}

const struct type *type_by_name(const char *name)
{
    return bsearch(name, schema_types, schema_type_count, sizeof *schema_types, order_type);
}

/* Compares like str_cmp, but without measuring the field's name first, because most names differ early. */
static int order_field(const void *key, const void *entry)
{
    const struct str *name = key;
    const char *text = ((const struct field *)entry)->name;
    for (size_t i = 0; i < name->n; i++) {
        unsigned char a = (unsigned char)name->p[i], b = (unsigned char)text[i];
        if (!b) return 1;
        if (a != b) return a < b ? -1 : 1;
    }
    return text[name->n] ? -1 : 0;
}

const struct field *type_field(const struct type *type, struct str name)
{
    /* Each slot holds the index of the field that was last found for it. That is only a guess, because different
     * names share a slot, but it is usually right and saves the mispredicted branches of a binary search. */
    enum { SLOT_BITS = 12 };
    static thread_local uint8_t guesses[1 << SLOT_BITS];
    if (!type->field_count || !name.n) return NULL;
    const unsigned char *p = (const unsigned char *)name.p;
    uint64_t mixed =
        (uintptr_t)type->fields + (name.n << 32 | (uint64_t)p[0] << 24 |
                                   (uint64_t)p[name.n / 2] << 16 | (uint64_t)p[name.n - 1] << 8) *
                                      31;
    uint8_t *guess = &guesses[mixed * UINT64_C(0x9e3779b97f4a7c15) >> (64 - SLOT_BITS)];
    if (*guess < type->field_count && str_is(name, type->fields[*guess].name))
        return &type->fields[*guess];
    const struct field *found =
        bsearch(&name, type->fields, type->field_count, sizeof *type->fields, order_field);
    if (found) *guess = (uint8_t)(found - type->fields);
    return found;
}
