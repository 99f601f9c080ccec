/* Structural schemas: the OpenAPI schemas in CustomResourceDefinitions, compiled once and then
 * applied to documents.
 *
 * Validation has checked that the schema is structural, but compiling does not rely on that: it
 * reports or ignores what it does not understand. The depth of a schema is bounded by that of
 * documents, patterns run in linear time, and a node is visited once for each value that it
 * describes. A compiled schema lives in the arena and points into the document that it was compiled
 * from. Any thread may read it. */
#ifndef LOGSHIP_KUBE_STRUCTURAL_STRUCTURAL_H
#define LOGSHIP_KUBE_STRUCTURAL_STRUCTURAL_H

#include "base/arena.h"
#include "base/error.h"
#include "proto/schema/causes.h"

struct regex;
struct structural;

enum structural_type {
    /* No type is given: within anyOf and the like, or with x-kubernetes-preserve-unknown-fields. */
    STRUCTURAL_ANY,
    STRUCTURAL_OBJECT,
    STRUCTURAL_ARRAY,
    STRUCTURAL_STRING,
    STRUCTURAL_INTEGER,
    STRUCTURAL_NUMBER,
    STRUCTURAL_BOOLEAN,
    STRUCTURAL_INT_OR_STRING,
};

/* The formats of numbers that limit their range. */
enum structural_width { STRUCTURAL_WIDEST, STRUCTURAL_INT32, STRUCTURAL_FLOAT };

enum structural_list { STRUCTURAL_ATOMIC, STRUCTURAL_SET, STRUCTURAL_MAP };

struct structural_property {
    struct str name;
    const struct structural *schema;
};

/* The schemas in allOf, anyOf or oneOf. */
struct structural_subschemas {
    const struct structural *const *items;
    uint32_t count;
};

/* Restrictions of a value beyond its type. */
struct structural_rules {
    struct mp enum_values;         /* the array `enum` */
    const struct str *enum_sorted; /* the encoded values of that array, sorted */
    struct mp required;            /* names */
    const struct regex *pattern;
    struct str pattern_text;
    const struct structural_format *format;
    double minimum, maximum, multiple_of; /* multiple_of: 0 is none; the others see has_ below */
    bool has_minimum, has_maximum, exclusive_minimum, exclusive_maximum, unique_items;
    /* -1: no limit */
    int64_t min_length, max_length, min_items, max_items, min_properties, max_properties;
    struct structural_subschemas all_of, any_of, one_of;
    const struct structural * not ;
};

struct structural {
    enum structural_type type;
    enum structural_width width;
    bool nullable;
    bool preserve_unknown; /* x-kubernetes-preserve-unknown-fields: pruning keeps them */
    bool embedded; /* x-kubernetes-embedded-resource: has its own apiVersion, kind and metadata */
    bool additional_any; /* additionalProperties: true */
    bool map_atomic;
    enum structural_list list;
    struct mp list_keys;     /* names */
    struct mp default_value; /* or MP_END */
    bool has_defaults;       /* here or in a nested schema */
    bool has_int_or_string;  /* x-kubernetes-int-or-string, here or in a nested schema */
    uint32_t property_count;
    const struct structural_property *properties; /* sorted by name */
    const struct structural *additional;          /* of the fields not in `properties`, or NULL */
    const struct structural *items;
    const struct structural_rules *rules; /* NULL: none */
};

/* E_INVALID: a pattern does not compile, or the schema is too deep. Without a schema (MP_END) the
 * result keeps all fields and checks nothing. */
int structural_compile(struct arena *memory, struct mp schema, const struct structural **out,
                       struct error *err);
/* The property of this name, or NULL. */
const struct structural_property *structural_property(const struct structural *s, struct str name);

/* Whether a value of `enum` has the same bytes. An equal value may have others: a map in another order. */
bool structural_enum_has_bytes(const struct structural_rules *r, struct mp value);

enum prune_part {
    PRUNE_DEFAULT, /* the default value of a field */
    PRUNE_OBJECT,  /* a whole object */
    PRUNE_APPLIED, /* an apply configuration, in which a null has a meaning */
};
/* Appends the document without the fields that the schema does not name; the path of each is added
 * to `unknown`, which may be NULL. apiVersion, kind and metadata of an object always stay.
 * PRUNE_OBJECT also drops a null where the schema neither allows it nor has a default. */
void structural_prune(const struct structural *s, struct mp doc, enum prune_part part,
                      struct causes *unknown, struct buf *out);
/* Appends the document with its defaults. */
void structural_default(const struct structural *s, struct mp doc, struct buf *out);

/* The formats of strings (structural_format.c). NULL: Kubernetes does not check this format. */
const struct structural_format *structural_format(struct str name);
bool structural_format_matches(const struct structural_format *f, struct str text);
const char *structural_format_name(const struct structural_format *f);

#endif
