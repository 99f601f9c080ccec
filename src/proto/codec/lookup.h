/* A list of key and value pairs with a fast search by key: patches meet maps with thousands of keys
 * and lists with thousands of elements. Keys and values are borrowed. */
#ifndef LOGSHIP_PROTO_CODEC_LOOKUP_H
#define LOGSHIP_PROTO_CODEC_LOOKUP_H

#include "base/map.h"
#include "proto/codec/mp.h"

struct lookup_member {
    struct str key; /* in a map: the key; in a list: the bytes that identify the element */
    struct mp value;
};

struct lookup {
    struct lookup_member *items;
    uint32_t count, cap;
    struct map index; /* only used for many items */
};

enum { LOOKUP_NONE = UINT32_MAX };

struct lookup lookup_map(struct mp map); /* empty if the value is no map */
/* The items of an array, each with its text as the key. Items that are no texts have the empty key. */
struct lookup lookup_texts(struct mp list);
/* Appends. Of several members with the same key, lookups find the first. */
void lookup_add(struct lookup *l, struct str key, struct mp value);
uint32_t lookup_find(const struct lookup *l, struct str key);  /* index or LOOKUP_NONE */
struct mp lookup_get(const struct lookup *l, const char *key); /* MP_END if missing */
struct mp lookup_value(const struct lookup *l, struct str key);
void lookup_free(struct lookup *l);
#define lookup_auto __attribute__((cleanup(lookup_free)))

#endif
