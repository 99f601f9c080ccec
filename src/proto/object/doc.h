/* A document: an immutable, reference-counted msgpack value.
 *
 * Documents are shared: between the versions of an object, between all pods that were made from one
 * template, and between threads, since the count is atomic and the bytes never change. docs_intern
 * turns equal documents into one, so that ten thousand pods of a replica set cost one body.
 *
 * An erased document (erasure.h) has the digest of what it was, and only the bytes that may stay. So
 * the digests of objects and of the whole state are still right. */
#ifndef LOGSHIP_PROTO_OBJECT_DOC_H
#define LOGSHIP_PROTO_OBJECT_DOC_H

#include "base/buf.h"
#include "base/digest.h"
#include "base/hash_set.h"
#include "base/map.h"
#include "proto/codec/mp.h"

#include <stdatomic.h>

struct doc_view; /* facts that the scheduler derives from a pod's body once */

struct doc {
    atomic_uint refs;
    uint32_t len;
    struct digest own_digest; /* see doc_digest */
    atomic_uchar has_digest;  /* enum doc_digest_state */
    bool interned;            /* core thread only */
    atomic_uchar pod_flags;   /* of a pod's status (pod.c); 0: not needed yet */
    atomic_uint hash;         /* for docs_intern; 0: not needed yet */
    struct digest *stored;    /* erased: of its stored form; else NULL */
    struct doc_view *view;    /* core thread only; freed with the document through view_free */
    void (*view_free)(struct doc_view *);
    char bytes[];
};

struct doc *doc_new(const void *bytes, size_t n); /* refs = 1; mp_valid(bytes, n) must hold */
struct doc *doc_from_buf(struct buf *b);          /* copies the bytes and clears b */
struct doc *doc_empty(void);                      /* {} */
/* kept: a map. */
struct doc *doc_new_erased(const struct digest *was, struct str kept);
/* The stored form: its bytes, or if it was erased, [digest, kept]. doc_load returns NULL for anything
 * else. */
void doc_store(const struct doc *d, struct buf *out);
struct doc *doc_load(struct str stored);
/* Stands for the document with this digest where nobody reads the bytes: {}. */
struct doc *doc_new_sign(const struct digest *of);

enum doc_digest_state { DOC_DIGEST_NONE, DOC_DIGEST_BEGUN, DOC_DIGEST_DONE };
const struct digest *doc_make_digest(const struct doc *d);
/* Of the bytes; erased: of those that it had. Worked out when it is first asked for, on any thread: most
 * documents are replaced before that. */
static inline const struct digest *doc_digest(const struct doc *d)
{
    bool done = atomic_load_explicit(&d->has_digest, memory_order_acquire) == DOC_DIGEST_DONE;
    return done ? &d->own_digest : doc_make_digest(d);
}
/* Works them out together, which takes a fraction of the time. Any may be NULL. */
void docs_digest(struct doc *const *docs, size_t n);
/* Tells an erased document from the one that it was, which may still be in use elsewhere. */
static inline const struct digest *doc_key(const struct doc *d)
{
    return d->stored ? d->stored : doc_digest(d);
}
struct doc *doc_ref(struct doc *d); /* NULL stays NULL; returns d */
void doc_unref(struct doc *d);
/* Constant time: the bytes are known to be one whole value. */
static inline struct mp doc_root(const struct doc *d)
{
    return d ? mp_whole(d->bytes, d->len) : (struct mp){0};
}
static inline struct mp doc_path(const struct doc *d, const char *dotted)
{
    return mp_path(doc_root(d), dotted);
}
bool doc_equal(const struct doc *a, const struct doc *b); /* the same, or both NULL */

/* The documents of one world, each once. The table holds a reference to each; docs_sweep drops documents
 * without other references, a few slots at each call. Not thread-safe. */
struct docs {
    struct hash_set by_bytes;
    size_t sweep_at;
    /* The documents interned last: one entry of the log often names the same ones for thousands of objects. */
    struct {
        struct doc *given, *known; /* references, until the next sweep */
    } last[2];
};
/* Takes the caller's reference, and returns one to the table's document with the same bytes. */
struct doc *docs_intern(struct docs *table, struct doc *d);
void docs_sweep(struct docs *table, size_t steps);
void docs_free(struct docs *table);

/* Documents by their keys (doc_key), for files that name them so. Not thread-safe. */
struct doc_index {
    struct map by_key;
};
/* Takes the caller's reference; borrows the one with this key, which may have been there before. */
struct doc *doc_index_add(struct doc_index *x, struct doc *d);
struct doc *doc_index_find(const struct doc_index *x,
                           const struct digest *key); /* borrowed, or NULL */
/* Interns the documents that two others or more refer to, after a keyframe was loaded: most statuses have one. */
void doc_index_share(const struct doc_index *x, struct docs *table);
void doc_index_free(struct doc_index *x);

#endif
