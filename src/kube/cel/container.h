/* Lists, maps and objects, whether they were made or lie in the document. */
#ifndef LOGSHIP_KUBE_CEL_CONTAINER_H
#define LOGSHIP_KUBE_CEL_CONTAINER_H

#include "kube/cel/run.h"

/* The value of a part of the document. `type` says how to read it; NULL: as it is. */
struct cel_value cel_read(struct cel_run *run, struct mp v, const struct cel_type *type);

/* Visits items, or keys and values; null fields of objects are left out:
 *     for (struct cel_iter it = cel_items(v); cel_next(run, &it);) ... it.key ... it.value */
struct cel_iter {
    struct cel_value of;
    struct mp_iter doc;
    uint32_t i;
    struct cel_value key; /* of a list: the index */
    struct cel_value value;
};
struct cel_iter cel_items(struct cel_value container);
bool cel_next(struct cel_run *run, struct cel_iter *it);

/* Item number i < count. A large list is indexed when this is first called. */
struct cel_value cel_item(struct cel_run *run, struct cel_value list, uint32_t i);
/* The value under a key, of which numbers of other types are equal; false: there is none. Fields of
 * objects go by their keys in the document. */
bool cel_find(struct cel_run *run, struct cel_value map, struct cel_value key,
              struct cel_value *out);
/* A declared field of an object of this type; false: it is missing or null. */
bool cel_field(struct cel_run *run, struct cel_value object, const struct cel_field *field,
               struct cel_value *out);
/* Whether an equal item is in the list. */
bool cel_contains(struct cel_run *run, struct cel_value list, struct cel_value item);

/* A map of keys and values in turn. Later values of a key replace earlier ones, unless `unique`:
 * then a repeated key is an error. */
struct cel_value cel_map(struct cel_run *run, struct cel_value *pairs, size_t count, bool unique);
/* Characters, bytes, items or entries; 1 for everything else. */
uint64_t cel_size(struct cel_value v);

/* A growing list. */
struct cel_builder {
    struct cel_value *items;
    uint32_t count, room;
};
void cel_add(struct cel_run *run, struct cel_builder *b, struct cel_value v);

#endif
