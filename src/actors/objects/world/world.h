/* The world: the state of every actor at one revision.
 *
 * Pure: no clock, no I/O, no randomness. world_fold applies one committed log entry; worlds that
 * folded the same entries have the same digest. A master has one (on the core's thread); replay,
 * `--serve` and watches that begin at an old revision make their own. uids are derived from the
 * cluster's id and the revision that created the object, so they need no bytes in the log and are
 * the same everywhere.
 *
 * Threads: a world belongs to one thread; the object versions in it may be referenced from any. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_WORLD_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_WORLD_H

#include "actors/actor.h"
#include "base/hash_set.h"
#include "base/list.h"
#include "base/tree.h"
#include "proto/log/event.h"

struct kind_actors {         /* all actors of one kind */
    struct tree by_name;     /* in the order of (namespace, name), for lists */
    struct hash_set by_key;  /* for finding one */
    size_t objects;          /* actors whose object exists */
    uint64_t changed;        /* the revision of the last event */
    struct actor **unsorted; /* new ones, which are not in by_name yet (world_order.c) */
    unsigned unsorted_count, unsorted_cap;
};

/* What the last binding made of a pod's status: pods of one template that are bound in the same
 * second get the same document. */
struct bound_status {
    struct doc *before, *after;
    int64_t time_s;
};

/* The name of the last pod that went to the subscribers that are behind. */
struct catch_up {
    bool under_way;
    istr ns; /* NULL: none yet */
    struct buf name;
};

/* The last event PastDropped. */
struct last_drop {
    uint64_t revision; /* 0: there is none */
    struct doc *body;
};

struct world {
    char cluster[37];
    uint64_t revision;         /* of the last folded event */
    uint64_t index;            /* of the last folded entry */
    int64_t time_ms;           /* of the last folded entry */
    uint64_t format;           /* of the log: the newest so far (features.h) */
    uint64_t borrowed;         /* world_borrow: the revision of the image; else 0 */
    struct digest digest;      /* the sum of all versions that are sealed */
    bool bulk;                 /* between world_begin_bulk and world_end_bulk */
    bool knows_uids;           /* by_uid is kept up to date */
    struct kind_actors *kinds; /* by kind index; grows when a custom kind gets its first actor */
    unsigned kind_count;
    struct hash_set by_uid;
    struct docs docs;
    struct status_forms forms;
    struct bound_status bound;
    struct list subscribers;
    struct requests *requests; /* ids of the last requests, to answer a repeated one */
    struct buf erasures;       /* uint64_t: the revisions of all events Erased, in order */
    struct last_drop drop;
    struct admission *admission; /* of the system that decides over this world; else NULL */
    struct refusal_watcher *refusal_watcher; /* of its controllers; else NULL */
    struct pod_placer *placer;               /* of its scheduler; else NULL */
    struct catch_up catch_up;
    struct world_image *image; /* that is being taken, or NULL */
};

struct world *world_new(const char *cluster);
void world_free(struct world *w);
void world_subscribe(struct world *w, struct subscriber *s);
/* Tells the subscribers that do not know all pods yet of the next `count` pods, in the order of their
 * names, as if these were created now. Until a pod's turn comes, they are not told of its changes. A new
 * leader with a million pods can do other work between two calls. Returns whether more pods are left. */
bool world_catch_up(struct world *w, unsigned count);
/* Whether this subscriber knows the pod. Others may be in the world already: an index that keeps them would not be
 * told when they go. */
bool world_has_told(const struct world *w, const struct subscriber *s, const struct actor *pod);

/* Folds one command entry. E_CORRUPT (it is no entry, or does not begin at the next revision)
 * changes nothing and is fatal for a master. Only an entry without events may begin later: it says
 * which revisions a restored cluster leaves out (event.h). */
int world_fold(struct world *w, uint64_t index, struct str entry, struct error *err);

/* Folds only the events up to this revision, to see a state within an entry. After that the world
 * can only be read. E_GONE: the entry leaves this revision out. */
int world_fold_until(struct world *w, uint64_t index, struct str entry, uint64_t revision,
                     struct error *err);

/* The same with an entry that was opened already (event.h), which it closes. */
int world_fold_entry(struct world *w, uint64_t index, struct opened_entry *e, uint64_t revision,
                     struct error *err);

/* Between these two the world only folds: nobody looks at it, and it has no subscribers. What is asked
 * for seldom, such as the digest, is then worked out once at the end and not after each event. */
void world_begin_bulk(struct world *w);
void world_end_bulk(struct world *w);

/* After world_end_bulk, if the world is kept: halves the memory of its pods (object_status.h). */
void world_share_statuses(struct world *w);

/* The revision of the last erasure; 0: there is none. */
static inline uint64_t world_last_erasure(const struct world *w)
{
    const uint64_t *all = (const uint64_t *)w->erasures.data;
    return w->erasures.len ? all[w->erasures.len / sizeof *all - 1] : 0;
}

/* Reading. */
struct actor *world_actor(struct world *w, const struct kind *kind, istr ns, struct str name);
struct object *world_get(struct world *w, const struct kind *kind, istr ns,
                         struct str name);                          /* borrowed */
struct actor *world_by_uid(struct world *w, const struct uid *uid); /* the first one takes long */
size_t world_count(const struct world *w, const struct kind *kind);
/* No object of this kind has changed after this revision. */
uint64_t world_changed(const struct world *w, const struct kind *kind);
/* for (a = world_first(w, kind, ns); a; a = world_next(a, ns)): in order of (namespace, name); ns
 * NULL: all namespaces. Actors without an object yet are passed over. */
struct actor *world_first(struct world *w, const struct kind *kind, istr ns);
struct actor *world_next(struct actor *a, istr ns);
/* Like world_first, but begins behind this name, which need not exist. */
struct actor *world_after(struct world *w, const struct kind *kind, istr ns, struct str name);
/* Whether the namespace, or the kind, has no actors, not even any whose creation is not
 * committed. */
bool world_namespace_empty(struct world *w, istr ns);
bool world_kind_empty(const struct world *w, const struct kind *kind);

/* The uid of an object that this revision creates. */
struct uid world_uid(const struct world *w, uint64_t revision);
struct uid cluster_uid(const char *cluster, uint64_t revision);

/* The revision at which a request was folded; 0: unknown (the last 32,768 are kept). */
uint64_t world_request_revision(struct world *w, const struct request_id *id);

/* For the actor system: gets the actor, and makes it when there is none; frees it when nothing
 * needs it. */
struct actor *world_actor_make(struct world *w, const struct kind *kind, istr ns, struct str name);
void world_actor_release(struct world *w, struct actor *a);

/* An image: references to all objects of one revision. Another thread can encode it as a keyframe. */
struct world_image {
    char cluster[37];
    uint64_t revision, index, format;
    int64_t time_ms;
    struct digest digest;
    size_t count;            /* of its objects */
    struct object **objects; /* `taken` from the front in order, and from `kept` on in none */
    size_t taken, kept;
    struct buf requests; /* encoded */
    struct buf erasures;
    struct last_drop drop;
    /* While it is taken: */
    struct world *world;
    unsigned kind;    /* the walk's position: this kind, */
    struct ident *at; /* behind this object; NULL: at its beginning */
    bool lost;        /* the world was restored meanwhile: it will never be whole */
};
struct world_image *world_image_take(struct world *w);
void world_image_free(struct world_image *image);
/* A world that goes on from an image of world_image_take, with the very same objects. It is only for replays: since
 * the documents belong to the tables of other worlds, it keeps none. */
struct world *world_borrow(const struct world_image *image);
/* Take and free an image in pieces, so that a master with a million objects can do other work between
 * two calls. Each call visits `most` objects at most, and returns whether the image is finished. */
struct world_image *world_image_begin(struct world *w); /* one at a time */
bool world_image_step(struct world_image *image, size_t most);
bool world_image_free_some(struct world_image *image, size_t most);
typedef int world_record_fn(void *ctx, struct str record, struct error *err);
int world_image_write(struct world_image *image, world_record_fn *sink, void *ctx,
                      struct error *err);
/* Replaces the state by the records of a keyframe; `next` returns 0, and E_NOTFOUND at the end.
 * E_CORRUPT: the digest of the loaded state is not `expect` (NULL: not checked). Subscribers get
 * `restored`. */
typedef int world_source_fn(void *ctx, struct str *record, struct error *err);
int world_restore(struct world *w, uint64_t revision, uint64_t index, int64_t time_ms,
                  world_source_fn *next, void *ctx, const struct digest *expect, struct error *err);
/* Replaces the state by that of the other world, frees that one, and tells the subscribers as world_restore does. */
void world_adopt(struct world *w, struct world *other);

#endif
