/* The tables that tools/schemagen.py makes, and the types of the functions that defaults.tsv,
 * rules.tsv and conversions.tsv name. For the interpreters of the tables in src/proto; all other
 * code uses schema.h. */
#ifndef LOGSHIP_PROTO_SCHEMA_SCHEMA_TABLES_H
#define LOGSHIP_PROTO_SCHEMA_SCHEMA_TABLES_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

enum { SCHEMA_FIELDS_MAX = 64 }; /* of one type; schemagen.py checks it */

/* The object that gets defaults, and those around it. */
struct default_scope {
    const struct default_scope *outer; /* NULL at the root */
    const struct type *type;
    struct mp object; /* before its defaults */
    bool is_legacy;   /* pod templates get the defaults of Kubernetes 1.20 */
};

/* Appends the field's value. False: the field is left out. `given` is the value in the document, or
 * MP_END. */
typedef bool default_fn(const struct default_scope *at, struct mp given, struct buf *out);

struct type_default {
    const struct field *field;
    bool always; /* compute is also called for given values, and may replace them */
    const char *bytes;
    uint16_t len;
    default_fn *compute; /* or NULL: the value is bytes */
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
typedef const char *name_fn(struct str text); /* NULL: valid, else the error */

struct type_rule {
    const struct field *field; /* NULL: the whole object */
    enum rule_kind rule;
    int64_t low, high;  /* RULE_RANGE; `high` also for RULE_MAX_ITEMS and _MAX_LENGTH */
    bool zero_is_unset; /* RULE_RANGE: zero means unset, and is valid */
    /* RULE_NAME, _ENUM and _UNIQUE: an empty text is checked, too. RULE_QUANTITIES: the keys are
     * checked, too. */
    bool strict;
    /* What nodes can do, and not what is valid: only new pods have to keep to it. */
    bool of_nodes;
    bool newer;                 /* earlier releases lacked the rule: see validate_inherited */
    const char *const *choices; /* RULE_ENUM and _UNSUPPORTED: NULL-terminated */
    /* RULE_UNIQUE: the field by which items differ. RULE_REQUIRED: the field to report.
     * RULE_WILDCARD_ALONE: what "*" stands for all of. */
    const char *key;
    /* RULE_REQUIRED, _RANGE, _IMMUTABLE: replaces the usual one; or NULL. RULE_UNSUPPORTED: why, and
     * what to do instead. */
    const char *message;
    name_fn *name;   /* RULE_NAME */
    check_fn *check; /* RULE_CHECK */
};

enum conversion { TO_STORED, FROM_STORED };
/* Appends the object in its other form. The values in it have the stored form in both cases. */
typedef void convert_fn(enum conversion how, struct mp object, struct buf *out);

struct type_conversion {
    const struct field *field; /* NULL: `convert` converts the whole object */
    const char *outer;         /* the field is inside this object in the stored form; or NULL */
    const char *stored;        /* the field's name in the stored form */
    convert_fn *convert;       /* or NULL */
};

struct path_entry { /* sorted by group, version, resource */
    const char *group, *version, *resource;
    uint16_t kind, at;
};
struct gvk_entry { /* sorted by api_version, kind */
    const char *api_version, *name;
    uint16_t kind, at;
};

extern const struct type schema_types[]; /* sorted by name */
extern const unsigned schema_type_count;
extern const struct kind schema_kinds[]; /* sorted by key */
extern const unsigned schema_kind_count;
extern const struct path_entry schema_paths[];
extern const unsigned schema_path_count;
extern const struct gvk_entry schema_gvks[];
extern const unsigned schema_gvk_count;

#endif
