/* Interprets levels.tsv, which says from which cluster level (proto/log/features.h) a kind, a field or a value may be
 * stored. Below that level the cluster can still be rolled back, and the earlier release would reject the object. This
 * code does no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

struct schema_level {
    const struct type *type;
    const struct field *field; /* It is NULL if the row is about the kind that has this type. */
    uint8_t level;
    /* Below the level, `value` is left out and any other is refused. Otherwise only `value` is refused. */
    bool drops;
    struct str value; /* The value as msgpack. If it is empty, it stands for every value. */
};

/* tools/schemagen.py generates these. The last has the highest level of any field in or below each of schema_types. */
extern const struct schema_level schema_levels[];
extern const unsigned schema_level_count;
extern const uint8_t schema_type_levels[];

/* Returns the level from which objects of the kind may be created, or 0 if any will do. */
uint64_t schema_kind_level(const struct kind *kind);
/* Returns whether an object of the kind can have anything that needs more than this level. The check is cheap. */
bool schema_kind_exceeds_level(const struct kind *kind, uint64_t level);

struct level_fit {
    bool has_dropped;
    /* The row of a value that must not be stored, or NULL. The value points into the document. */
    const struct schema_level *refused;
    struct mp refused_value;
};
/* Appends the body of an object, or with `is_status` its status, without the fields that the level drops. The kind
 * must be built in. */
struct level_fit schema_fit_level(const struct kind *kind, bool is_status, struct mp doc,
                                  uint64_t level, struct buf *out);
