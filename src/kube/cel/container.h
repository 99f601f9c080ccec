/* Access to CEL lists, maps and objects, whether an expression constructed them or they are read in place from the
 * document. */
#pragma once

#include "kube/cel/run.h"

/* Returns the CEL value of a part of the document. `type` says how to interpret it, for example a string as a
 * timestamp. If `type` is NULL, the value keeps its msgpack type. */
struct cel_value cel_read(struct cel_run *run, struct mp v, const struct cel_type *type);

/* Iterates over the items of a list, or the keys and values of a map or object. Null fields of objects are skipped.
 *
 *     for (struct cel_iter it = cel_items(v); cel_next(run, &it);) ... it.key ... it.value */
struct cel_iter {
    struct cel_value of;
    struct mp_iter doc;
    uint32_t i;
    struct cel_value key; /* The current key, or the index for a list. */
    struct cel_value value;
};
struct cel_iter cel_items(struct cel_value container);
bool cel_next(struct cel_run *run, struct cel_iter *it);

/* Returns the item at index i, which must be less than list.count. A large list is indexed on first access. */
struct cel_value cel_item(struct cel_run *run, struct cel_value list, uint32_t i);
/* Looks up a key, and returns false if it is absent. Numeric keys match by value, whatever their types. Fields of
 * objects are looked up by their keys in the document, not by their escaped CEL names. */
bool cel_find(struct cel_run *run, struct cel_value map, struct cel_value key,
              struct cel_value *out);
/* Reads a field that the object's type declares. Returns false if the field is missing or null. */
bool cel_field(struct cel_run *run, struct cel_value object, const struct cel_field *field,
               struct cel_value *out);
/* Returns whether the list has an item that equals `item`. */
bool cel_contains(struct cel_run *run, struct cel_value list, struct cel_value item);

/* Builds a map from `count` pairs, stored as alternating keys and values. If a key is repeated, its last value wins,
 * unless `unique` is set, in which case the result is an error. */
struct cel_value cel_map(struct cel_run *run, struct cel_value *pairs, size_t count, bool unique);
/* Returns the number of characters, bytes, items or entries in the value, or 1 for a value without a size. */
uint64_t cel_size(struct cel_value v);

/* A list under construction, which grows in the evaluation's memory. */
struct cel_builder {
    struct cel_value *items;
    uint32_t count, room;
};
void cel_add(struct cel_run *run, struct cel_builder *b, struct cel_value v);
