/* The types of CEL, the Common Expression Language.
 *
 * A type describes the result of an expression, and also how a part of a document is read: the text "2026-01-01" is a
 * string, or a timestamp if its type says so. Code that has a schema builds these structures from it (schema_type.h
 * does so for structural schemas), and the checker and the evaluator know nothing else about schemas. Types are
 * immutable once built, so any thread may read them. They may be recursive. */
#pragma once

#include "base/arena.h"
#include "base/buf.h"

enum cel_kind {
    CEL_DYN, /* The actual type is known only when the expression runs. */
    CEL_NULL,
    CEL_BOOL,
    CEL_INT,
    CEL_UINT,
    CEL_DOUBLE,
    CEL_STRING,
    CEL_BYTES,
    CEL_LIST,
    CEL_MAP,
    CEL_OBJECT, /* An object with declared fields. */
    CEL_TIMESTAMP,
    CEL_DURATION,
    CEL_TYPE, /* The result of type(x). */
    CEL_OPTIONAL,
    CEL_IP,
    CEL_CIDR,
    CEL_QUANTITY,
    CEL_URL,
    CEL_SEMVER,
    CEL_FORMAT,
    /* The kinds from CEL_AUTHORIZER to CEL_DECISION belong to the authorizer library (authorizer.h). */
    CEL_AUTHORIZER,
    CEL_PATH_CHECK,
    CEL_GROUP_CHECK,
    CEL_RESOURCE_CHECK,
    CEL_DECISION,
    /* A type variable in a signature. It stands for any type, but for the same type wherever it occurs. */
    CEL_VARIABLE,
    CEL_ERROR, /* The result of a failed evaluation. Only values have this kind, never types. */
    CEL_KINDS
};

/* The x-kubernetes-list-type of a list, which determines how it is compared and concatenated. */
enum cel_list { CEL_LIST_ATOMIC, CEL_LIST_SET, CEL_LIST_MAP };

struct cel_field {
    struct str name; /* The escaped name that expressions use, such as "a__dot__b". */
    struct str key;  /* The key in documents, such as "a.b". */
    const struct cel_type *type;
};

struct cel_type {
    enum cel_kind kind;
    /* The name of a CEL_OBJECT type, or empty. Types with the same name are equal. */
    struct str name;
    enum cel_list list;
    uint32_t variable;              /* The number that identifies a CEL_VARIABLE. */
    uint32_t field_count;           /* The number of fields of a CEL_OBJECT. */
    const struct cel_field *fields; /* The fields of a CEL_OBJECT, sorted by name. */
    const struct cel_type *key;     /* The key type of a map. */
    /* The item type of a list, the value type of a map, or the parameter of an optional or a type. NULL means any
     * type. */
    const struct cel_type *item;
    const struct str *list_keys; /* For CEL_LIST_MAP, the fields that identify an item. */
    uint32_t list_key_count;
    /* The maximum number of characters, items or entries that a value can have. Cost estimates use it. */
    uint64_t size_max;
    /* The JSON size of the smallest value in bytes, which limits how many values fit into a request. */
    uint32_t smallest;
};

/* Returns the static type without parameters for a kind, as in cel_type_of(CEL_INT). Its list and map types can hold
 * values of any type. */
const struct cel_type *cel_type_of(enum cel_kind kind);
const struct cel_type *cel_type_list(struct arena *a, const struct cel_type *item);
const struct cel_type *cel_type_map(struct arena *a, const struct cel_type *key,
                                    const struct cel_type *item);
/* Returns a new type with one parameter. `kind` is CEL_OPTIONAL, CEL_TYPE or CEL_LIST. */
const struct cel_type *cel_type_with(struct arena *a, enum cel_kind kind,
                                     const struct cel_type *item);
/* Returns the field with this name, or NULL if there is none or it has no type yet. */
const struct cel_field *cel_type_field(const struct cel_type *object, struct str name);

/* Returns the name that expressions use for a type, such as "int" or "google.protobuf.Timestamp". */
const char *cel_kind_name(enum cel_kind kind);
/* Returns the kind with this type name, or CEL_DYN if there is none. */
enum cel_kind cel_kind_named(struct str name);
/* Appends the type as error messages show it, such as "list(string)" or "timestamp". */
void cel_type_write(const struct cel_type *t, struct buf *out);

/* Appends the name by which expressions access a property; for example, "a.b" becomes "a__dot__b". Returns false if the
 * name cannot be escaped, which makes the property inaccessible. */
bool cel_escape(struct str property, struct buf *out);
