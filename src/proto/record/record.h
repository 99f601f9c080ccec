/* Records of our own (statuses, messages, answers, files), each described by one table of fields.
 * One writer makes msgpack of a table, one JSON. Pure.
 *
 * A record that is only written has its values in the table:
 *
 *     record_write(out, RECORD(FIELD_TEXT("name", name),
 *                              OMIT_EMPTY(FIELD_INT("readyReplicas", ready)),
 *                              FIELD_IF(pod, FIELD_MAP("target", FIELD_TEXT("name", pod->name))),
 *                              FIELD_LIST("conditions", &conditions)));
 *
 * A record that we also read is a struct with a layout: layout.h.
 *
 * Fields are written in the order of the table. A field points to its texts and lists, and a nested
 * table lives until the end of the enclosing block: a function may return a field, but none with
 * a table in it. C evaluates the values of a table in any order, so they must not have effects
 * on each other. The items of an array have the name NULL. */
#ifndef LOGSHIP_PROTO_RECORD_RECORD_H
#define LOGSHIP_PROTO_RECORD_RECORD_H

#include "proto/codec/mp.h"

struct record_layout;
struct record_list;

enum record_type {
    RECORD_END, /* of a table */
    RECORD_ABSENT,
    RECORD_NULL,
    RECORD_BOOL,
    RECORD_INT,
    RECORD_UINT,
    RECORD_DOUBLE,
    RECORD_DIGITS,
    RECORD_TIME_S,
    RECORD_TIME_MS,
    RECORD_TIME_US,
    RECORD_TEXT,
    RECORD_BYTES,
    RECORD_ENCODED,
    RECORD_JSON,
    RECORD_MAP,
    RECORD_ARRAY,
    RECORD_EDIT,
    RECORD_LIST,
    RECORD_STRUCT,
    RECORD_STRUCTS,
    /* These add their fields to the table in which they stand. */
    RECORD_GROUP,
    RECORD_PAIRS,
    RECORD_ITEMS_OF,
    RECORD_OTHERS,
    RECORD_MEMBERS_OF,
};

/* Empty are: false, 0, "", a FIELD_VALUE without a value, and a map, array or list in which nothing
 * is written. */
enum record_empty { RECORD_EMPTY_WRITTEN, RECORD_EMPTY_OMITTED, RECORD_EMPTY_NULL };

struct record_field {
    const char *name;
    uint8_t type;     /* enum record_type */
    uint8_t empty;    /* enum record_empty */
    uint8_t decimals; /* of a double in JSON; 0: as many as it needs */
    uint32_t count;   /* of structs; of the bytes of the map that is edited */
    union {
        int64_t i;
        uint64_t u;
        double d;
        struct str s;
        const struct record_list *list;
        struct {
            union {
                const struct record_field *fields;
                const struct record_layout *layout;
            };
            const void *at; /* the structs, or the map that is edited */
        };
    };
};

void record_write(struct buf *out, struct record_field record);
void record_write_json(struct buf *out, struct record_field record); /* compact, as json.h */

/* --- fields --- */

#define RECORD_FIELD(key, kind, ...)                                                               \
    ((struct record_field){.name = (key), .type = RECORD_##kind, __VA_ARGS__})
#define RECORD_TABLE(...) ((const struct record_field[]){__VA_ARGS__, {0}})

#define FIELD_NULL(name)          RECORD_FIELD(name, NULL, .u = 0)
#define FIELD_BOOL(name, value)   RECORD_FIELD(name, BOOL, .u = (bool)(value))
#define FIELD_INT(name, value)    RECORD_FIELD(name, INT, .i = (int64_t)(value))
#define FIELD_UINT(name, value)   RECORD_FIELD(name, UINT, .u = (uint64_t)(value))
#define FIELD_DOUBLE(name, value) RECORD_FIELD(name, DOUBLE, .d = (value))
/* JSON shows exactly so many decimals. */
#define FIELD_DECIMAL(name, value, places)                                                         \
    RECORD_FIELD(name, DOUBLE, .decimals = (places), .d = (value))
/* A number as a text, like a resourceVersion. */
#define FIELD_DIGITS(name, value) RECORD_FIELD(name, DIGITS, .i = (int64_t)(value))
/* Texts in the form of RFC 3339, from the time since 1970. */
#define FIELD_TIME(name, unix_s)     RECORD_FIELD(name, TIME_S, .i = (unix_s))
#define FIELD_TIME_MS(name, unix_ms) RECORD_FIELD(name, TIME_MS, .i = (unix_ms))
#define FIELD_TIME_US(name, unix_us) RECORD_FIELD(name, TIME_US, .i = (unix_us))
/* A struct str, a pointer to a struct buf, a C string (NULL counts as ""), or the text of a struct mp. */
#define FIELD_TEXT(name, text) RECORD_FIELD(name, TEXT, .s = RECORD_TEXT_OF(text))
/* base64 in JSON. */
#define FIELD_BYTES(name, bytes, n) RECORD_FIELD(name, BYTES, .s = {(const char *)(bytes), (n)})
/* A msgpack value: a struct mp, or its bytes in a struct str or buf. No value is written as null. */
#define FIELD_VALUE(name, value) RECORD_FIELD(name, ENCODED, .s = RECORD_BYTES_OF(value))
/* A value that is JSON text already; for record_write_json only. */
#define FIELD_JSON(name, text) RECORD_FIELD(name, JSON, .s = RECORD_TEXT_OF(text))

#define FIELD_MAP(name, ...)      RECORD_FIELD(name, MAP, .fields = RECORD_TABLE(__VA_ARGS__))
#define FIELD_ARRAY(name, ...)    RECORD_FIELD(name, ARRAY, .fields = RECORD_TABLE(__VA_ARGS__))
#define FIELD_LIST(name, pointer) RECORD_FIELD(name, LIST, .list = (pointer))
#define RECORD(...)               FIELD_MAP(NULL, __VA_ARGS__)

/* No field; RECORD(FIELD_NONE) is an empty map. */
#define FIELD_NONE RECORD_FIELD(NULL, ABSENT, .u = 0)
/* Several fields in the place of one. */
#define FIELD_GROUP(...) RECORD_FIELD(NULL, GROUP, .fields = RECORD_TABLE(__VA_ARGS__))
/* The pairs that record_list_add_pair has collected. */
#define FIELD_PAIRS(pointer) RECORD_FIELD(NULL, PAIRS, .list = (pointer))
/* In a map, the pairs of this msgpack map; in an array, the items of this array. */
#define FIELD_ITEMS_OF(value) RECORD_FIELD(NULL, ITEMS_OF, .s = RECORD_BYTES_OF(value))
/* The pairs of this msgpack map, but for those that the table names itself. */
#define FIELD_OTHERS(map) RECORD_FIELD(NULL, OTHERS, .s = RECORD_BYTES_OF(map))
/* The field of this name in a msgpack map, if it has one. */
#define FIELD_COPY(name, map) OMIT_EMPTY(FIELD_VALUE(name, mp_get((map), (name))))
/* A msgpack map in which these fields take the places of those with their names; new ones go last,
 * and those that are omitted as empty are removed. Anything but a map counts as {}. */
#define FIELD_EDIT(name, map, ...) record_edit((name), (map), RECORD_TABLE(__VA_ARGS__))
#define FIELD_REMOVED(name)        OMIT_EMPTY(FIELD_NULL(name))
/* The field is evaluated only if the condition holds. */
#define FIELD_IF(condition, field) ((condition) ? (field) : FIELD_NONE)
#define OMIT_EMPTY(field)          record_if_empty((field), RECORD_EMPTY_OMITTED)
#define NULL_IF_EMPTY(field)       record_if_empty((field), RECORD_EMPTY_NULL)

/* --- lists whose length the table does not know --- */

/* Begins as {0}. It holds either msgpack, for both writers, or JSON, for record_write_json. */
struct record_list {
    struct buf items;
    uint32_t count;
    bool json;
};

/* These add nothing for a field that is left out. */
void record_list_add(struct record_list *list, struct record_field item);
void record_list_add_json(struct record_list *list, struct record_field item);
void record_list_add_pair(struct record_list *list, struct str key, struct record_field value);
/* The list as a msgpack array, which lives until the list is freed. Nothing else may follow. */
struct mp record_list_end(struct record_list *list);
void record_list_free(struct record_list *list);
#define record_list_auto __attribute__((cleanup(record_list_free)))

/* --- for the macros above --- */

static inline struct record_field record_if_empty(struct record_field f, enum record_empty empty)
{
    f.empty = (uint8_t)empty;
    return f;
}
static inline struct record_field record_edit(const char *name, struct mp map,
                                              const struct record_field *fields)
{
    uint32_t size = map.type == MP_MAP ? (uint32_t)map.raw.n : 0;
    return RECORD_FIELD(name, EDIT, .count = size, .fields = fields, .at = map.raw.p);
}
static inline struct str record_str_of_str(struct str s)
{
    return s;
}
static inline struct str record_str_of_value(struct mp v)
{
    return v.type == MP_END ? (struct str){0} : v.raw;
}
// clang-format off
#define RECORD_TEXT_OF(x)                                                                          \
    _Generic((x), struct str: record_str_of_str, struct mp: mp_str, struct buf *: buf_str,         \
             const struct buf *: buf_str, char *: str_of, const char *: str_of)(x)
#define RECORD_BYTES_OF(x)                                                                         \
    _Generic((x), struct str: record_str_of_str, struct mp: record_str_of_value,                   \
             struct buf *: buf_str, const struct buf *: buf_str)(x)
// clang-format on

#endif
