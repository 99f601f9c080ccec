/* Shared by the files of this folder only. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_WORLD_INTERNAL_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_WORLD_INTERNAL_H

#include "actors/objects/world/world.h"
#include "base/hash.h"

struct actor_key {
    istr ns;
    struct str name;
};
/* Namespaces are few, and their addresses differ in the middle bits. */
static inline uint64_t actor_key_hash(const struct actor_key *k)
{
    uint64_t ns = (uintptr_t)k->ns * UINT64_C(0x9e3779b97f4a7c15);
    return hash_bytes(k->name.p, k->name.n) ^ (ns << 32 | ns >> 32);
}
static inline uint64_t uid_hash(const struct uid *uid)
{
    return hash_bytes(uid->bytes, sizeof uid->bytes);
}

struct actor *actor_find(const struct world *w, const struct kind *kind,
                         const struct actor_key *key, uint64_t hash);
struct actor *actor_make(struct world *w, const struct kind *kind, const struct actor_key *key,
                         uint64_t hash); /* it must not be there */
/* Before many are looked up: actor_near for all, then actor_guess, which may be wrong. */
void actor_near(const struct world *w, const struct kind *kind, uint64_t hash);
struct actor *actor_guess(const struct world *w, const struct kind *kind, uint64_t hash);

/* In a large cluster each object is far away in memory: this fetches several at once, with their actors. Any may
 * be NULL. */
enum { ACTORS_FETCHED = 16 };
void actors_fetch(struct actor *const *actors, unsigned count);

/* An event with what is needed to fold it. */
struct fold_step {
    struct event event;
    struct txn txn;
    uint64_t revision;
    struct actor_key key;
    uint64_t hash; /* of the key */
};
/* Computes the digests that the steps need, at most ACTORS_FETCHED, all at once: that is several times faster. */
void world_prepare_steps(const struct world *w, struct fold_step *steps, unsigned count);
void world_fold_step(struct world *w, const struct entry_head *head, const struct fold_step *s);
/* E_CORRUPT: the entry cannot follow this revision. */
int entry_check_place(const struct entry_head *head, uint64_t index, uint64_t revision,
                      struct error *err);
struct selected_events;
/* Folds these events into their objects. The world's place in the log and its requests are left to the caller. */
void world_fold_selected_events(struct world *w, const struct selected_events *p);

/* world_order.c: the actors of a kind in order. New ones are put in order many at a time, which takes
 * a fraction of the memory accesses: neighbours share their way through the tree. */
void order_init(struct kind_actors *k);
void order_add(struct kind_actors *k, struct actor *a, bool wait); /* wait: until somebody lists */
void order_remove(struct kind_actors *k, struct actor *a);
void order_clear(struct kind_actors *k);
/* The first actor from the beginning of this namespace on; NULL: of all. */
struct actor *order_first(struct kind_actors *k, istr ns);
struct actor *order_next(struct actor *a);
/* The first one behind this name, whether or not it still exists. */
struct actor *order_after(struct kind_actors *k, istr ns, struct str name);
/* Below, at or above 0: whether the actor stands before, at or behind this name. */
int order_compare(const struct actor *a, istr ns, struct str name);

/* All subscribers build their indexes anew. */
void world_tell_restored(struct world *w);

/* Before the actor's object changes: the image may need this version. */
void image_keep(struct world_image *image, const struct actor *a);
void image_lose(struct world *w);

/* To be called for a status that no other pod has as a whole. */
static inline void world_share_status(struct world *w, struct object *o)
{
    if (o->id->kind != kind_pod || !o->status.form) return;
    /* Other threads may be reading what is borrowed. */
    if (w->borrowed ? o->revision > w->borrowed : !o->status.form->interned)
        status_share(&w->forms, &o->status);
}

void world_clear(struct world *w); /* removes all actors and documents; subscribers stay */
/* Makes this the actor's version; takes over the reference. NULL: removed. */
void world_replace(struct world *w, struct actor *a, struct object *after);

/* The request ids that were folded last; the oldest are dropped first. Part of the state: every
 * master has the same. */
enum { REQUESTS_KEPT = 32768 };
struct requests;
struct requests *requests_new(void);
void requests_free(struct requests *r);
void requests_add(struct requests *r, const struct request_id *id, uint64_t revision);
uint64_t requests_find(const struct requests *r, const struct request_id *id);
void requests_encode(const struct requests *r, struct buf *out);
int requests_decode(struct requests *r, struct mp v, struct error *err);

#endif
