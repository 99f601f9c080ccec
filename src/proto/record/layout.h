/* Serializes C structs that Logship both writes and reads. A layout is a table that names the struct's members. These
 * functions do no I/O.
 *
 *     static const struct record_layout seat_layout = LAYOUT_MAP(seat,
 *         MEMBER(seat, name, "name"),
 *         MEMBER(seat, votes, "votes", .empty = RECORD_EMPTY_OMITTED));
 *
 *     record_write(out, FIELD_STRUCT(NULL, &seat_layout, &seat));
 *     int rc = record_read(&seat_layout, value, &seat, err);
 *
 * The compiler infers the type of each member. To read JSON, convert it with json_parse first. */
#pragma once

#include "base/error.h"
#include "base/mem.h"
#include "proto/record/record.h"

enum member_type {
    MEMBER_END, /* Marks the end of a table of members. */
    MEMBER_IS_BOOL,
    MEMBER_IS_INT,
    MEMBER_IS_UINT, /* An unsigned integer or an enum. */
    MEMBER_IS_DOUBLE,
    MEMBER_IS_STR,   /* A struct str. After reading, it points into the decoded value. */
    MEMBER_IS_CHARS, /* A char array. A longer string is truncated when it is read. */
    /* A struct mp that holds any value. MP_END is written as null, and null is read as MP_END. */
    MEMBER_IS_VALUE,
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
    /* Says how an empty value is written. With RECORD_EMPTY_OMITTED, the member may also be missing when it is read. In
     * an array layout such members must come last, and one is omitted only if all later ones are. With
     * RECORD_EMPTY_NULL, the member may also be null when it is read. */
    enum record_empty empty;
    /* The member is always written, but may be missing when it is read, because older versions do not write it. */
    bool optional;
    uint32_t offset, size;
    /* For MEMBER_IS_STRUCTS, the offset of the member that holds the count. */
    uint32_t count_offset;
    /* For MEMBER_IS_STRUCT and MEMBER_IS_STRUCTS, the layout of the nested struct. */
    const struct record_layout *layout;
};

struct record_layout {
    /* The record is an array whose members are identified by position. Their names are used only in errors. */
    bool array;
    uint32_t size;
    const struct record_member *members;
};

/* These two macros define the layout of `struct tag`, which is encoded as a map or as an array. */
#define LAYOUT_MAP(tag, ...)   LAYOUT_OF(false, tag, __VA_ARGS__)
#define LAYOUT_ARRAY(tag, ...) LAYOUT_OF(true, tag, __VA_ARGS__)

/* Describes one struct member. The remaining arguments are its name in the record, followed by `.empty` or `.optional`
 * if needed. */
#define MEMBER(tag, member, ...) MEMBER_OF(tag, member, MEMBER_TYPE(tag, member), __VA_ARGS__)
/* These two macros describe an int64_t Unix time, which is encoded as by FIELD_TIME or FIELD_TIME_MS. */
#define MEMBER_TIME(tag, member, ...)    MEMBER_OF(tag, member, MEMBER_IS_TIME_S, __VA_ARGS__)
#define MEMBER_TIME_MS(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_TIME_MS, __VA_ARGS__)
/* Describes a member whose raw bytes are encoded as a binary value of exactly the member's size. */
#define MEMBER_BYTES(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_BYTES, __VA_ARGS__)
/* Describes a struct str that is encoded as a binary value of any size. */
#define MEMBER_BINARY(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_BINARY, __VA_ARGS__)
/* These two macros describe a struct str that holds an encoded map or array. An empty slice counts as an empty map or
 * array. */
#define MEMBER_MAP(tag, member, ...)   MEMBER_OF(tag, member, MEMBER_IS_ENCODED_MAP, __VA_ARGS__)
#define MEMBER_ARRAY(tag, member, ...) MEMBER_OF(tag, member, MEMBER_IS_ENCODED_ARRAY, __VA_ARGS__)
#define MEMBER_STRUCT(tag, member, its_layout, ...)                                                \
    MEMBER_OF(tag, member, MEMBER_IS_STRUCT, __VA_ARGS__, .layout = (its_layout))
/* Describes a C array of structs. `count` names the member, of type unsigned, that holds the number of elements in
 * use. */
#define MEMBER_STRUCTS(tag, member, count, its_layout, ...)                                        \
    MEMBER_OF(tag, member, MEMBER_IS_STRUCTS, __VA_ARGS__, .layout = (its_layout),                 \
              .count_offset = MEMBER_COUNT_OFFSET(tag, count))

/* These two macros create a record field (record.h) from one struct or from an array of `n` structs. */
#define FIELD_STRUCT(name, its_layout, pointer)                                                    \
    RECORD_FIELD(name, STRUCT, .layout = (its_layout), .at = (pointer))
#define FIELD_STRUCTS(name, its_layout, pointer, n)                                                \
    RECORD_FIELD(name, STRUCTS, .count = (uint32_t)(n), .layout = (its_layout), .at = (pointer))

/* Inserts the members of a struct directly into the enclosing map, among its other fields. */
#define FIELD_MEMBERS(its_layout, pointer)                                                         \
    RECORD_FIELD(NULL, MEMBERS_OF, .layout = (its_layout), .at = (pointer))

/* Reads the value into the struct at `to`. Members that the value lacks keep their contents, and unknown fields are
 * ignored.
 *
 * Returns E_INVALID with a message that names the first member that could not be read, such as "votes is missing" or
 * "votes has the wrong type". A number that is out of range counts as the wrong type. All other members are still read.
 * `err` may be NULL. */
MUST_CHECK int record_read(const struct record_layout *layout, struct mp value, void *to,
                           struct error *err);
/* Reads a record in which every member is optional, so that one which cannot be read keeps its default. */
void record_read_with_defaults(const struct record_layout *layout, struct mp value, void *to);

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
