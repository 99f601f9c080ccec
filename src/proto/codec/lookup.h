/* A list of key-value pairs with a fast search by key. Patches need it because they are applied to maps with thousands
 * of keys and lists with thousands of elements. The list does not copy its keys and values. */
#pragma once

#include "base/map.h"
#include "proto/codec/mp.h"

struct lookup_member {
    struct str key; /* The key of a map entry, or the bytes that identify a list element. */
    struct mp value;
};

struct lookup {
    struct lookup_member *items;
    uint32_t count, cap;
    struct map index; /* An index by key, which is built only when there are many items. */
};

enum { LOOKUP_NONE = UINT32_MAX };

/* Returns the pairs of a msgpack map. The result is empty if the value is not a map. */
struct lookup lookup_map(struct mp map);
/* Returns the items of an array, each keyed by its own string value. Items that are not strings get the empty key. */
struct lookup lookup_texts(struct mp list);
/* Appends a member. If several members have the same key, searches find the first one. */
void lookup_add(struct lookup *l, struct str key, struct mp value);
/* Returns the index of the member with this key, or LOOKUP_NONE if there is none. */
uint32_t lookup_find(const struct lookup *l, struct str key);
/* Returns the value for this key. Its type is MP_END if the key is missing. */
struct mp lookup_get(const struct lookup *l, const char *key);
struct mp lookup_value(const struct lookup *l, struct str key);
void lookup_free(struct lookup *l);
#define lookup_auto __attribute__((cleanup(lookup_free)))
