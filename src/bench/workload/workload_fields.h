/* Reads the maps of a workload file into structs, from tables of fields. As in scheduler_perf, field names are not
 * case-sensitive, and an unknown field is an error. This code does no I/O. */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "base/map.h"
#include "proto/codec/mp.h"

/* The largest count in a workload file. */
enum { WORKLOAD_COUNT_MAX = 50 * 1000 * 1000 };

enum setting_type {
    WORKLOAD_TEXT,     /* Stored in a const char *. */
    WORKLOAD_COUNT,    /* Stored in a uint64_t. */
    WORKLOAD_FLAG,     /* Stored in a bool. */
    WORKLOAD_DURATION, /* Stored in a uint64_t, as nanoseconds. */
    /* The remaining types are stored in a struct mp. */
    WORKLOAD_TEXTS,
    WORKLOAD_TEXT_MAP,
    WORKLOAD_LIST,
    WORKLOAD_MAP,
    WORKLOAD_ANY,
};

struct workload_field {
    const char *name; /* A NULL name ends the table. */
    enum setting_type type;
    size_t offset;
    /* A bit mask of the variants of the struct that have this field, or 0 if all of them do. */
    unsigned variants;
};

struct settings_reader {
    struct arena *arena;
    /* The workload's parameters. If there is such a map, `countParam: $name` sets `count` to a parameter, and likewise
     * for all other fields. */
    struct mp params, overrides;
    struct map used; /* The names of the parameters that have been read. */
};

/* Returns the field whose name equals `name` apart from case. */
struct mp workload_field_get(struct mp map, const char *name);
/* Looks up a reference of the form "$name" or "$name|default". */
int settings_param(struct settings_reader *r, struct mp reference, struct mp *out,
                   struct error *err);
/* Stores each field of `map` in the struct at `into`. A missing map and null values leave the struct unchanged. */
MUST_CHECK int workload_fields_read(struct settings_reader *r, const struct workload_field *table,
                                    unsigned variant, struct mp map, void *into, struct error *err);
/* Returns a copy of the msgpack value in `packed` that lives in the arena. */
struct mp settings_keep(struct arena *arena, const struct buf *packed);
