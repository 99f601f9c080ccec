/* Values of an evaluation.
 *
 * A value is small and copied freely. Texts, lists and maps of the document are read in place:
 * `doc` holds their bytes, and `type` says how to read what is inside. What an expression makes lies
 * in the arena of the evaluation, or in the program's if it is constant. Errors are values too, so
 * that `false && error` can be false. */
#ifndef LOGSHIP_KUBE_CEL_VALUE_H
#define LOGSHIP_KUBE_CEL_VALUE_H

#include "kube/cel/type.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

struct cel_index;
struct cel_access;
struct cel_decision;

struct cel_value {
    uint8_t kind;   /* enum cel_kind */
    bool in_place;  /* a list, map or object of the document: see `doc` */
    uint32_t count; /* items of a list, pairs of a map, fields of an object */
    union {
        const struct cel_type
            *type; /* of a list, map or object, or NULL; of a CEL_TYPE the value */
        const struct cel_index *index; /* of a map that was made */
    };
    union {
        bool b;
        int64_t i; /* CEL_INT, CEL_DURATION in nanoseconds */
        uint64_t u;
        double d;
        struct str s;   /* CEL_STRING, CEL_BYTES; CEL_ERROR: the message */
        struct str doc; /* in_place: the encoded value */
        /* Of a list; of a map keys and values in turn; of an object the fields of its type, CEL_DYN
         * if they are not there; of an optional its value or NULL. */
        const struct cel_value *items;
        struct {
            int64_t unix_s;
            int32_t ns, offset_s; /* the offset is shown, but does not count in comparisons */
        } time;
        const struct ip_range *range;         /* CEL_IP, CEL_CIDR */
        const struct cel_quantity *quantity;  /* library_quantity.c */
        const struct cel_url *url;            /* library_url.c */
        const struct cel_semver *semver;      /* library_semver.c */
        const struct cel_format_rule *format; /* library_names.c */
        const struct cel_access *access;      /* authorizer.h */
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
/* Entries of a map or fields of an object. */
static inline bool cel_is_mapping(struct cel_value v)
{
    return v.kind == CEL_MAP || v.kind == CEL_OBJECT;
}

#endif
