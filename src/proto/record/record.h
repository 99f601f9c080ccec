/* A declarative way to write the records that Logship produces, such as statuses, messages, responses and files. Each
 * record is described by a table of fields, which record_write encodes as msgpack and record_write_json as JSON. These
 * functions do no I/O.
 *
 * A record that is only written has its values directly in the table:
 *
 *     record_write(out, RECORD(FIELD_TEXT("name", name),
 *                              OMIT_EMPTY(FIELD_INT("readyReplicas", ready)),
 *                              FIELD_IF(pod, FIELD_MAP("target", FIELD_TEXT("name", pod->name))),
 *                              FIELD_LIST("conditions", &conditions)));
 *
 * A record that is also read is a struct with a layout (layout.h).
 *
 * Fields are written in the order of the table, and the items of an array have the name NULL. A field points to its
 * strings and lists without copying them. A nested table lives only until the end of the enclosing block, so a function
 * may return a field, but not one that contains a table. C evaluates the values of a table in an unspecified order, so
 * they must not have side effects on each other. */
#pragma once

#include "proto/codec/mp.h"

struct record_layout;
struct record_list;

enum record_type {
    RECORD_END, /* Marks the end of a table of fields. */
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
    /* The types from here on insert their fields directly into the enclosing table. */
    RECORD_GROUP,
    RECORD_PAIRS,
    RECORD_ITEMS_OF,
    RECORD_OTHERS,
    RECORD_MEMBERS_OF,
};

/* Says how an empty field is written. The empty values are false, 0, "", a FIELD_VALUE without a value, and a map,
 * array or list in which nothing is written. */
enum record_empty { RECORD_EMPTY_WRITTEN, RECORD_EMPTY_OMITTED, RECORD_EMPTY_NULL };

struct record_field {
    const char *name;
    uint8_t type;  /* An enum record_type. */
    uint8_t empty; /* An enum record_empty. */
    /* The number of decimal places of a double in JSON. 0 means as many as needed. */
    uint8_t decimals;
    /* The number of structs for RECORD_STRUCTS, or the size in bytes of the map for RECORD_EDIT. */
    uint32_t count;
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
            const void *at; /* Points to the structs, or to the map that is edited. */
        };
    };
};

void record_write(struct buf *out, struct record_field record);
/* Appends the record as compact JSON, in the format of json_write. */
void record_write_json(struct buf *out, struct record_field record);

/* --- fields --- */

#define RECORD_FIELD(key, kind, ...)                                                               \
    ((struct record_field){.name = (key), .type = RECORD_##kind, __VA_ARGS__})
#define RECORD_TABLE(...) ((const struct record_field[]){__VA_ARGS__, {0}})

#define FIELD_NULL(name)          RECORD_FIELD(name, NULL, .u = 0)
#define FIELD_BOOL(name, value)   RECORD_FIELD(name, BOOL, .u = (bool)(value))
#define FIELD_INT(name, value)    RECORD_FIELD(name, INT, .i = (int64_t)(value))
#define FIELD_UINT(name, value)   RECORD_FIELD(name, UINT, .u = (uint64_t)(value))
#define FIELD_DOUBLE(name, value) RECORD_FIELD(name, DOUBLE, .d = (value))
/* A double that is written with exactly `places` decimal places in JSON. */
#define FIELD_DECIMAL(name, value, places)                                                         \
    RECORD_FIELD(name, DOUBLE, .decimals = (places), .d = (value))
/* An integer that is written as a string, like a resourceVersion. */
#define FIELD_DIGITS(name, value) RECORD_FIELD(name, DIGITS, .i = (int64_t)(value))
/* These three macros write a Unix time as an RFC 3339 string. */
#define FIELD_TIME(name, unix_s)     RECORD_FIELD(name, TIME_S, .i = (unix_s))
#define FIELD_TIME_MS(name, unix_ms) RECORD_FIELD(name, TIME_MS, .i = (unix_ms))
#define FIELD_TIME_US(name, unix_us) RECORD_FIELD(name, TIME_US, .i = (unix_us))
/* A string field. `text` may be a struct str, a pointer to a struct buf, a C string (NULL counts as ""), or a struct mp
 * that holds a string. */
#define FIELD_TEXT(name, text) RECORD_FIELD(name, TEXT, .s = RECORD_TEXT_OF(text))
/* A binary field, which is written as Base64 in JSON. */
#define FIELD_BYTES(name, bytes, n) RECORD_FIELD(name, BYTES, .s = {(const char *)(bytes), (n)})
/* A field that holds any msgpack value, given as a struct mp or as encoded bytes in a struct str or struct buf. A
 * missing value is written as null. */
#define FIELD_VALUE(name, value) RECORD_FIELD(name, ENCODED, .s = RECORD_BYTES_OF(value))
/* A field whose value is already JSON text. It works only with record_write_json. */
#define FIELD_JSON(name, text) RECORD_FIELD(name, JSON, .s = RECORD_TEXT_OF(text))

#define FIELD_MAP(name, ...)      RECORD_FIELD(name, MAP, .fields = RECORD_TABLE(__VA_ARGS__))
#define FIELD_ARRAY(name, ...)    RECORD_FIELD(name, ARRAY, .fields = RECORD_TABLE(__VA_ARGS__))
#define FIELD_LIST(name, pointer) RECORD_FIELD(name, LIST, .list = (pointer))
#define RECORD(...)               FIELD_MAP(NULL, __VA_ARGS__)

/* Writes nothing. RECORD(FIELD_NONE) is an empty map. */
#define FIELD_NONE RECORD_FIELD(NULL, ABSENT, .u = 0)
/* Inserts several fields where only one is expected, for example in FIELD_IF. */
#define FIELD_GROUP(...) RECORD_FIELD(NULL, GROUP, .fields = RECORD_TABLE(__VA_ARGS__))
/* Inserts the pairs that record_list_add_pair has collected into the enclosing map. */
#define FIELD_PAIRS(pointer) RECORD_FIELD(NULL, PAIRS, .list = (pointer))
/* Inserts the pairs of a msgpack map into the enclosing map, or the items of an array into the enclosing array. */
#define FIELD_ITEMS_OF(value) RECORD_FIELD(NULL, ITEMS_OF, .s = RECORD_BYTES_OF(value))
/* Inserts the pairs of a msgpack map, except those whose keys the enclosing table defines itself. */
#define FIELD_OTHERS(map) RECORD_FIELD(NULL, OTHERS, .s = RECORD_BYTES_OF(map))
/* Copies the field with this name from a msgpack map, or writes nothing if the map lacks it. */
#define FIELD_COPY(name, map) OMIT_EMPTY(FIELD_VALUE(name, mp_get((map), (name))))
/* A copy of a msgpack map in which the given fields replace those with the same names. New fields go at the end, and
 * fields that are omitted as empty are removed. A value that is not a map is treated as an empty map. */
#define FIELD_EDIT(name, map, ...) record_edit((name), (map), RECORD_TABLE(__VA_ARGS__))
#define FIELD_REMOVED(name)        OMIT_EMPTY(FIELD_NULL(name))
/* Evaluates and writes the field only if the condition is true. */
#define FIELD_IF(condition, field) ((condition) ? (field) : FIELD_NONE)
#define OMIT_EMPTY(field)          record_if_empty((field), RECORD_EMPTY_OMITTED)
#define NULL_IF_EMPTY(field)       record_if_empty((field), RECORD_EMPTY_NULL)

/* --- lists whose length is known only at run time --- */

/* A list of encoded items, which must be initialized to {0}. It holds either msgpack, which both writers accept, or
 * JSON, which only record_write_json accepts. */
struct record_list {
    struct buf items;
    uint32_t count;
    bool json;
};

/* These three functions append an item or a pair to the list. They add nothing if the field is omitted. */
void record_list_add(struct record_list *list, struct record_field item);
void record_list_add_json(struct record_list *list, struct record_field item);
void record_list_add_pair(struct record_list *list, struct str key, struct record_field value);
/* Returns the list as a msgpack array, which is valid until the list is freed. Afterwards the list may only be
 * freed. */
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
