/* Records that we write and read: a struct, and one table that names its members. Pure.
 *
 *     static const struct record_layout seat_layout = LAYOUT_MAP(seat,
 *         MEMBER(seat, name, "name"),
 *         MEMBER(seat, votes, "votes", .empty = RECORD_EMPTY_OMITTED));
 *
 *     record_write(out, FIELD_STRUCT(NULL, &seat_layout, &seat));
 *     int rc = record_read(&seat_layout, value, &seat, err);
 *
 * The compiler finds a member's type. JSON is read through json_parse. */
#ifndef LOGSHIP_PROTO_RECORD_LAYOUT_H
#define LOGSHIP_PROTO_RECORD_LAYOUT_H

#include "base/error.h"
#include "base/mem.h"
#include "proto/record/record.h"

enum member_type {
    MEMBER_END, /* of a table */
    MEMBER_IS_BOOL,
    MEMBER_IS_INT,
    MEMBER_IS_UINT, /* also enums */
    MEMBER_IS_DOUBLE,
    MEMBER_IS_STR,   /* struct str; when read, it points into the value */
    MEMBER_IS_CHARS, /* char[N]; a longer text is cut */
    MEMBER_IS_VALUE, /* struct mp: any value; MP_END is written as null, and null is read as MP_END */
    MEMBER_IS_TIME_S,
    MEMBER_IS_TIME_MS,
    MEMBER_IS_BYTES,
    MEMBER_IS_BINARY,
    MEMBER_IS_ENCODED_MAP,
    MEMBER_IS_ENCODED_ARRAY,
    MEMBER_IS_STRUCT,
    MEMBER_IS_STRUCTS,
};

struct record_member {
    const char *name;
    enum member_type type;
    /* RECORD_EMPTY_OMITTED: it may also be missing. In an array such members stand last, and are
     * left out only if all after them are. RECORD_EMPTY_NULL: it may also be null. */
    enum record_empty empty;
    bool optional; /* it is always written, but may be missing: earlier releases lack it */
    uint32_t offset, size;
    uint32_t count_offset;              /* of structs */
    const struct record_layout *layout; /* of a struct, or of structs */
};

struct record_layout {
    bool array; /* the members are known by their places; their names serve for errors */
    uint32_t size;
    const struct record_member *members;
};

/* `tag` is the name of the struct. */
#define LAYOUT_MAP(tag, ...)   LAYOUT_OF(false, tag, __VA_ARGS__)
#define LAYOUT_ARRAY(tag, ...) LAYOUT_OF(true, tag, __VA_ARGS__)

/* After the member come its name in the record, and `.empty` or `.optional` if needed. */
#define MEMBER(tag, member, ...) MEMBER_OF(tag, member, MEMBER_TYPE(tag, member), __VA_ARGS__)
/* Of an int64_t, as FIELD_TIME and FIELD_TIME_MS. */
#define MEMBER_TIME(tag, member, ...)    MEMBER_OF(tag, member, MEMBER_IS_TIME_S, __VA_ARGS__)
#define MEMBER_TIME_MS(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_TIME_MS, __VA_ARGS__)
/* All bytes of the member, as a binary value of exactly this size. */
#define MEMBER_BYTES(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_BYTES, __VA_ARGS__)
/* A struct str, as a binary value of any size. */
#define MEMBER_BINARY(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_BINARY, __VA_ARGS__)
/* A struct str with the bytes of a map or an array; no bytes count as an empty one. */
#define MEMBER_MAP(tag, member, ...)   MEMBER_OF(tag, member, MEMBER_IS_ENCODED_MAP, __VA_ARGS__)
#define MEMBER_ARRAY(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_ENCODED_ARRAY, __VA_ARGS__)
#define MEMBER_STRUCT(tag, member, its_layout, ...)                                                \
    MEMBER_OF(tag, member, MEMBER_IS_STRUCT, __VA_ARGS__, .layout = (its_layout))
/* A C array of structs, of which the first `count` are used; that member is an unsigned. */
#define MEMBER_STRUCTS(tag, member, count, its_layout, ...)                                        \
    MEMBER_OF(tag, member, MEMBER_IS_STRUCTS, __VA_ARGS__, .layout = (its_layout),                 \
              .count_offset = MEMBER_COUNT_OFFSET(tag, count))

/* Fields for record.h: a struct, and an array of `n` structs. */
#define FIELD_STRUCT(name, its_layout, pointer)                                                    \
    RECORD_FIELD(name, STRUCT, .layout = (its_layout), .at = (pointer))
#define FIELD_STRUCTS(name, its_layout, pointer, n)                                                \
    RECORD_FIELD(name, STRUCTS, .count = (uint32_t)(n), .layout = (its_layout), .at = (pointer))

/* The members of a struct, among the other fields of a map. */
#define FIELD_MEMBERS(its_layout, pointer)                                                         \
    RECORD_FIELD(NULL, MEMBERS_OF, .layout = (its_layout), .at = (pointer))

/* Sets the members that the value has; the others keep what they hold, and unknown fields are passed
 * over. E_INVALID, like "votes is missing" or "votes has the wrong type", names the first member
 * that could not be read; a number that does not fit has the wrong type. All other members are read
 * even then, so a lenient caller ignores the result. `err` may be NULL. */
int record_read(const struct record_layout *layout, struct mp value, void *to, struct error *err);

/* --- for the macros above --- */

// clang-format off
#define LAYOUT_OF(is_array, tag, ...)                                                              \
    {(is_array), sizeof(struct tag), (const struct record_member[]){__VA_ARGS__, {0}}}
#define MEMBER_OF(tag, member, its_type, ...)                                                      \
    {.type = (its_type), .offset = offsetof(struct tag, member),                                   \
     .size = sizeof(((struct tag *)0)->member), .name = __VA_ARGS__}
#define MEMBER_COUNT_OFFSET(tag, member)                                                           \
    _Generic(((struct tag *)0)->member, unsigned: offsetof(struct tag, member))
#define MEMBER_TYPE(tag, member)                                                                   \
    _Generic(&((struct tag *)0)->member, bool *: MEMBER_IS_BOOL, double *: MEMBER_IS_DOUBLE,       \
             int32_t *: MEMBER_IS_INT, int64_t *: MEMBER_IS_INT,                                   \
             uint8_t *: MEMBER_IS_UINT, uint16_t *: MEMBER_IS_UINT,                                \
             uint32_t *: MEMBER_IS_UINT, uint64_t *: MEMBER_IS_UINT,                               \
             struct str *: MEMBER_IS_STR, char (*)[]: MEMBER_IS_CHARS,                             \
             struct mp *: MEMBER_IS_VALUE)
// clang-format on

#endif
