/* The values of a CEL evaluation.
 *
 * A value is small and is copied freely. Strings, lists and maps from the document are read in place: `doc` holds their
 * bytes, and `type` says how to interpret their contents. Values that an expression constructs are allocated in the
 * evaluation's arena, or in the program's arena if they are constant. Errors are values too, so that `false && error`
 * can evaluate to false. */
#pragma once

#include "kube/cel/type.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

struct cel_index;
struct cel_access;
struct cel_decision;

struct cel_value {
    uint8_t kind;  /* The value's enum cel_kind. */
    bool in_place; /* The value is a list, map or object that is read in place from `doc`. */
    /* Reading a key that this map lacks gives an empty map, although `in` does not find the key. */
    bool has_default;
    /* The number of items in a list, entries in a map, or fields in an object. */
    uint32_t count;
    union {
        /* The type of a list, map or object, or NULL if it is unknown. For a CEL_TYPE, it is the value itself. */
        const struct cel_type *type;
        /* The key index of a constructed map, or NULL if it has none. */
        const struct cel_index *index;
    };
    union {
        bool b;
        int64_t i; /* A CEL_INT, or a CEL_DURATION in nanoseconds. */
        uint64_t u;
        double d;
        struct str s;   /* A CEL_STRING, a CEL_BYTES, or the message of a CEL_ERROR. */
        struct str doc; /* The msgpack encoding of the value, if in_place is set. */
        /* The contents of a constructed value. A list has its items, and a map has alternating keys and values. An
         * object has one entry for each field of its type, with the kind CEL_DYN if the field is not set. An optional
         * points to its value, or is NULL if it is empty. */
        const struct cel_value *items;
        struct {
            int64_t unix_s;
            /* The nanoseconds, and the UTC offset, which affects formatting but not comparisons. */
            int32_t ns, offset_s;
        } time;
        const struct ip_range *range;         /* A CEL_IP or CEL_CIDR. */
        const struct cel_quantity *quantity;  /* A CEL_QUANTITY (library_quantity.c). */
        const struct cel_url *url;            /* A CEL_URL (url.h). */
        const struct cel_semver *semver;      /* A CEL_SEMVER (library_semver.c). */
        const struct cel_format_rule *format; /* A CEL_FORMAT (library_names.c). */
        /* A CEL_AUTHORIZER, or a check that is built from it (authorizer.h). */
        const struct cel_access *access;
        const struct cel_decision *decision;
    };
};

#define CEL_MAKE(k, member, v) ((struct cel_value){.kind = (k), .member = (v)})

static inline struct cel_value cel_null(void)
{
    return (struct cel_value){.kind = CEL_NULL};
}
static inline struct cel_value cel_bool(bool b)
{
    return CEL_MAKE(CEL_BOOL, b, b);
}
static inline struct cel_value cel_int(int64_t i)
{
    return CEL_MAKE(CEL_INT, i, i);
}
static inline struct cel_value cel_uint(uint64_t u)
{
    return CEL_MAKE(CEL_UINT, u, u);
}
static inline struct cel_value cel_double(double d)
{
    return CEL_MAKE(CEL_DOUBLE, d, d);
}
static inline struct cel_value cel_string(struct str s)
{
    return CEL_MAKE(CEL_STRING, s, s);
}
static inline struct cel_value cel_bytes(struct str s)
{
    return CEL_MAKE(CEL_BYTES, s, s);
}
static inline struct cel_value cel_duration(int64_t ns)
{
    return CEL_MAKE(CEL_DURATION, i, ns);
}
static inline struct cel_value cel_list(const struct cel_value *items, size_t count)
{
    return (struct cel_value){.kind = CEL_LIST, .count = (uint32_t)count, .items = items};
}
static inline struct cel_value cel_none(void)
{
    return (struct cel_value){.kind = CEL_OPTIONAL};
}
static inline bool cel_is_error(struct cel_value v)
{
    return v.kind == CEL_ERROR;
}
static inline bool cel_is_true(struct cel_value v)
{
    return v.kind == CEL_BOOL && v.b;
}
static inline bool cel_is_number(struct cel_value v)
{
    return v.kind == CEL_INT || v.kind == CEL_UINT || v.kind == CEL_DOUBLE;
}
/* Returns whether the value has keys, which is true of maps and objects. */
static inline bool cel_is_mapping(struct cel_value v)
{
    return v.kind == CEL_MAP || v.kind == CEL_OBJECT;
}
