/* Declares the tables that tools/schemagen.py generates, and the types of the functions that defaults.tsv, rules.tsv
 * and conversions.tsv refer to. Only code that interprets these tables, such as defaulting, validation and conversion,
 * needs this header. All other code uses schema.h. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* The maximum number of fields in one type. schemagen.py enforces it. */
enum { SCHEMA_FIELDS_MAX = 64 };

/* The object that is being defaulted, with a link to the objects that enclose it. */
struct default_scope {
    const struct default_scope *outer; /* The enclosing object, or NULL at the root. */
    const struct type *type;
    struct mp object; /* The object before its defaults are applied. */
    bool is_legacy;   /* Pod templates get the defaults of Kubernetes 1.20. */
};

/* Appends the default value of a field, or returns false if the field is to be omitted. `given` is the value in the
 * document, or MP_END if there is none. */
typedef bool default_fn(const struct default_scope *at, struct mp given, struct buf *out);

struct type_default {
    const struct field *field;
    /* `compute` is called even if the document has a value, and may replace that value. */
    bool always;
    const char *bytes;
    uint16_t len;
    /* The function that computes the default, or NULL if the default is the constant in `bytes`. */
    default_fn *compute;
};

enum rule_kind {
    RULE_REQUIRED,
    RULE_RANGE,
    RULE_ENUM,
    RULE_NAME,
    RULE_UNIQUE,
    RULE_IMMUTABLE,
    RULE_LABELS,
    RULE_QUANTITIES,
    RULE_PORT,
    RULE_WILDCARD_ALONE,
    RULE_NO_EMPTY_ITEMS,
    RULE_MAX_ITEMS,
    RULE_MAX_LENGTH,
    RULE_SET,
    RULE_CHECK,
    RULE_UNSUPPORTED,
};

struct checker;
struct check_scope;
typedef void check_fn(struct checker *c, const struct check_scope *at);
/* Returns NULL if the text is valid, or else the error message. */
typedef const char *name_fn(struct str text);

struct type_rule {
    /* The field to check, or NULL if the rule is about the whole object. */
    const struct field *field;
    enum rule_kind rule;
    /* The bounds of RULE_RANGE. `high` is also the limit of RULE_MAX_ITEMS and RULE_MAX_LENGTH. */
    int64_t low, high;
    bool zero_is_unset; /* For RULE_RANGE, zero means unset and is always valid. */
    /* RULE_NAME, RULE_ENUM and RULE_UNIQUE also check empty strings, and RULE_QUANTITIES also checks the keys. */
    bool strict;
    /* The rule is about what the nodes support, not about validity. Only new pods have to satisfy it. */
    bool of_nodes;
    /* Older versions of Logship did not have this rule, so validate_inherited skips it. */
    bool newer;
    /* The allowed values for RULE_ENUM and RULE_UNSUPPORTED, as a NULL-terminated array. */
    const char *const *choices;
    /* For RULE_UNIQUE, the field in which the items must differ. For RULE_REQUIRED, the field to report. For
     * RULE_WILDCARD_ALONE, the plural noun that the error message uses for the items. */
    const char *key;
    /* For RULE_REQUIRED, RULE_RANGE and RULE_IMMUTABLE, a message that replaces the standard one, or NULL. RULE_RANGE
     * may have two messages, as "too low|too high". For RULE_UNSUPPORTED, why the value is not supported and what to do
     * instead. */
    const char *message;
    name_fn *name;   /* The function that RULE_NAME calls. */
    check_fn *check; /* The function that RULE_CHECK calls. */
};

enum conversion { TO_STORED, FROM_STORED };
/* Appends the object, converted to or from the stored form. In both directions, the values nested in the object are in
 * the stored form. */
typedef void convert_fn(enum conversion how, struct mp object, struct buf *out);

struct type_conversion {
    /* The field that differs in the stored form, or NULL if `convert` converts the whole object. */
    const struct field *field;
    /* The name of the nested object that holds the field in the stored form, or NULL. */
    const char *outer;
    const char *stored;  /* The field's name in the stored form. */
    convert_fn *convert; /* The function that converts the whole object, or NULL. */
};

/* An entry of schema_paths, which is sorted by group, version and resource. */
struct path_entry {
    const char *group, *version, *resource;
    uint16_t kind, at;
};
struct gvk_entry { /* An entry of schema_gvks, which is sorted by apiVersion and kind name. */
    const char *api_version, *name;
    uint16_t kind, at;
};

extern const struct type schema_types[]; /* All types, sorted by name. */
extern const unsigned schema_type_count;
extern const struct kind schema_kinds[]; /* All built-in kinds, sorted by key. */
extern const unsigned schema_kind_count;
extern const struct path_entry schema_paths[];
extern const unsigned schema_path_count;
extern const struct gvk_entry schema_gvks[];
extern const unsigned schema_gvk_count;
