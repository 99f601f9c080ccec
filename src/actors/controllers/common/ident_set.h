/* An ordered set of objects, which a controller can walk over many turns and in the same order on every master.
 *
 * The set borrows the idents of its objects, so a new version needs no update. The caller must take an object out when
 * it is removed. Objects are ordered by a key, and then by age. The default key is the revision of the creation,
 * so a single number is enough to continue a walk, whatever has changed in between. */
#pragma once

#include "actors/objects/world/world.h"

struct ident_set { /* A zeroed set is empty. */
    struct tree tree;
};

struct ident_entry {
    struct tree_node node;
    int64_t key;
    const struct ident *id;
};

/* The position of a walk that is complete. A walk starts at 0. */
#define IDENT_SET_END INT64_MAX

static inline int64_t ident_key(const struct ident *id)
{
    return (int64_t)id->created_revision;
}

static inline size_t ident_set_count(const struct ident_set *s)
{
    return s->tree.count;
}

/* These functions add the object if `sign` is 1, and remove it if `sign` is -1. They return whether the set changed. */
bool ident_set_update(struct ident_set *s, const struct ident *id, int sign);
bool ident_set_update_at(struct ident_set *s, int64_t key, const struct ident *id, int sign);
/* The set must use the default keys. */
bool ident_set_has(const struct ident_set *s, const struct ident *id);
void ident_set_clear(struct ident_set *s);

/* These functions return NULL if there is no such entry. ident_set_from finds the first with at least this key. */
const struct ident_entry *ident_set_from(const struct ident_set *s, int64_t key);
const struct ident_entry *ident_set_first(const struct ident_set *s);
const struct ident_entry *ident_set_last(const struct ident_set *s);
const struct ident_entry *ident_set_next(const struct ident_entry *e);
const struct ident_entry *ident_set_previous(const struct ident_entry *e);
#define ident_set_each(e, set)                                                                     \
    for (const struct ident_entry *e = ident_set_first(set); e; e = ident_set_next(e))

/* Returns the next object of a walk and advances *position. At the end, it returns NULL and sets IDENT_SET_END. The set
 * must use the default keys. */
struct object *ident_set_step(const struct ident_set *s, struct world *w, int64_t *position);
/* Returns the current version of an object, or NULL if it has been removed. */
struct object *ident_object(struct world *w, const struct ident *id);
