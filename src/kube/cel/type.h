/* Types of CEL, the Common Expression Language.
 *
 * A type describes what an expression gives, and how a part of a document is read: the text
 * "2026-01-01" is a string, or a timestamp if its type says so. Whoever has a schema builds these
 * structures from it (schema_type.h does so for structural schemas); the checker and the evaluator
 * know nothing else of schemas. Types never change after they were built, and any thread may read
 * them. They may refer to themselves. */
#ifndef LOGSHIP_KUBE_CEL_TYPE_H
#define LOGSHIP_KUBE_CEL_TYPE_H

#include "base/arena.h"
#include "base/buf.h"

#include <stdbool.h>

enum cel_kind {
    CEL_DYN, /* known only when the expression runs */
    CEL_NULL,
    CEL_BOOL,
    CEL_INT,
    CEL_UINT,
    CEL_DOUBLE,
    CEL_STRING,
    CEL_BYTES,
    CEL_LIST,
    CEL_MAP,
    CEL_OBJECT, /* has declared fields */
    CEL_TIMESTAMP,
    CEL_DURATION,
    CEL_TYPE, /* what type(x) gives */
    CEL_OPTIONAL,
    CEL_IP,
    CEL_CIDR,
    CEL_QUANTITY,
    CEL_URL,
    CEL_SEMVER,
    CEL_FORMAT,
    CEL_AUTHORIZER, /* authorizer.h: these five */
    CEL_PATH_CHECK,
    CEL_GROUP_CHECK,
    CEL_RESOURCE_CHECK,
    CEL_DECISION,
    CEL_VARIABLE, /* in signatures: any type, but the same in all its places */
    CEL_ERROR,    /* only of values: an evaluation that failed */
    CEL_KINDS
};

/* How two lists are compared and joined: x-kubernetes-list-type. */
enum cel_list { CEL_LIST_ATOMIC, CEL_LIST_SET, CEL_LIST_MAP };

struct cel_field {
    struct str name; /* in expressions: "a__dot__b" */
    struct str key;  /* in documents: "a.b" */
    const struct cel_type *type;
};

struct cel_type {
    enum cel_kind kind;
    struct str name; /* of CEL_OBJECT, or empty: types of one name are the same */
    enum cel_list list;
    uint32_t variable;              /* the number of a CEL_VARIABLE */
    uint32_t field_count;           /* of CEL_OBJECT */
    const struct cel_field *fields; /* sorted by name */
    const struct cel_type *key;     /* of a map */
    const struct cel_type *item;    /* of a list, map, optional or type; NULL: any */
    const struct str *list_keys;    /* of CEL_LIST_MAP: the fields that identify an item */
    uint32_t list_key_count;
    /* The most characters, items or entries that a value can have, for estimates of the cost. */
    uint64_t size_max;
    uint32_t smallest; /* bytes of its smallest value as JSON: so many can be in a request */
};

/* The type without parameters: cel_type_of(CEL_INT). Lists and maps hold anything. */
const struct cel_type *cel_type_of(enum cel_kind kind);
const struct cel_type *cel_type_list(struct arena *a, const struct cel_type *item);
const struct cel_type *cel_type_map(struct arena *a, const struct cel_type *key,
                                    const struct cel_type *item);
/* A type with one parameter: CEL_OPTIONAL, CEL_TYPE, CEL_LIST. */
const struct cel_type *cel_type_with(struct arena *a, enum cel_kind kind,
                                     const struct cel_type *item);
/* NULL: there is none, or it has no type yet. */
const struct cel_field *cel_type_field(const struct cel_type *object, struct str name);

/* What expressions call a type: "int", "google.protobuf.Timestamp". */
const char *cel_kind_name(enum cel_kind kind);
enum cel_kind cel_kind_named(struct str name); /* CEL_DYN: no type has this name */
/* As messages show it: "list(string)", "timestamp". */
void cel_type_write(const struct cel_type *t, struct buf *out);

/* The name by which expressions reach a property: "a.b" is "a__dot__b". False: they cannot. */
bool cel_escape(struct str property, struct buf *out);

#endif
