/* A document is an immutable, reference-counted msgpack value.
 *
 * Documents are shared between the versions of an object, and between all pods that were created from one template.
 * They can also be shared between threads, because the count is atomic and the bytes never change. docs_intern
 * deduplicates equal documents, so that ten thousand pods of a ReplicaSet need only one body.
 *
 * The body of a pod can also be split, so that it shares its large parts with other pods (doc_split.h).
 *
 * An erased document (erasure.h) contains only the bytes that may be kept, but retains the digest of the original. The
 * digests of objects and of the whole state therefore remain correct. */
#pragma once

#include "base/buf.h"
#include "base/digest.h"
#include "base/hash_set.h"
#include "base/map.h"
#include "proto/codec/mp.h"

#include <stdatomic.h>

/* Data that the scheduler derives from a pod's body once and caches in the document. */
struct doc_view;

struct doc {
    atomic_uint refs;
    uint32_t len; /* The length of the content, including the parts of a split document. */
    struct digest own_digest; /* The cached digest. Read it with doc_digest. */
    atomic_uchar has_digest;  /* The state of own_digest, as an enum doc_digest_state. */
    /* The document is in a `struct docs` table. Only the core thread may access this field. */
    bool interned;
    /* For a pod's status, the cached phase and readiness (pod.c). It is 0 until they are first needed. */
    atomic_uchar pod_flags;
    uint8_t part_count; /* The number of parts if the document is split, and otherwise 0. */
    atomic_uint hash;   /* The cached hash for docs_intern. It is 0 until it is first needed. */
    /* The cached offset at which the leading metadata ends, or 0 until doc_path first needs it. */
    atomic_uint metadata_end;
    /* For an erased document, the digest of its stored form (doc_store). Otherwise it is NULL. */
    struct digest *stored;
    /* The scheduler's cached data, which only the core thread may access. view_free frees it with the document. */
    struct doc_view *view;
    void (*view_free)(struct doc_view *);
    /* The content, unless the document is split. Other modules read it with doc_bytes. */
    alignas(void *) char own[];
};

/* Copies the bytes into a new document with one reference. The bytes must satisfy mp_valid. */
struct doc *doc_new(const void *bytes, size_t n);
/* Copies the contents of the buffer into a new document, and clears the buffer. */
struct doc *doc_from_buf(struct buf *b);
struct doc *doc_empty(void); /* Returns a new document that holds an empty map. */
/* Returns a new erased document. `was` is the digest of the original, and `kept` is the encoded map that remains of
 * it. */
struct doc *doc_new_erased(const struct digest *was, struct str kept);
/* Appends the stored form of a document, which is its bytes, or [digest, kept] if it has been erased. */
void doc_store(const struct doc *d, struct buf *out);
/* Parses the output of doc_store into a new document. Returns NULL for any other input. */
struct doc *doc_load(struct str stored);
/* Returns a new placeholder for the document with this digest, for code that never reads the content. Its bytes are an
 * empty map. */
struct doc *doc_new_placeholder(const struct digest *of);

enum doc_digest_state { DOC_DIGEST_NONE, DOC_DIGEST_BEGUN, DOC_DIGEST_DONE };
const struct digest *doc_make_digest(const struct doc *d);
/* Returns the digest of the document's bytes, or of the original bytes if it has been erased. The digest is computed on
 * first use, because most documents are replaced before anyone needs it. Any thread may call this function. */
static inline const struct digest *doc_digest(const struct doc *d)
{
    bool done = atomic_load_explicit(&d->has_digest, memory_order_acquire) == DOC_DIGEST_DONE;
    return done ? &d->own_digest : doc_make_digest(d);
}
/* Computes the digests of several documents together, which takes a fraction of the time of computing each one
 * separately. Any element may be NULL. */
void docs_digest(struct doc *const *docs, size_t n);
/* Returns a digest that identifies the document. Unlike doc_digest, it distinguishes an erased document from its
 * original, which may still be in use elsewhere. */
static inline const struct digest *doc_key(const struct doc *d)
{
    return d->stored ? d->stored : doc_digest(d);
}
struct doc *doc_ref(struct doc *d); /* Takes a reference and returns `d`, which may be NULL. */
void doc_unref(struct doc *d);
static inline void doc_cleanup(struct doc **d)
{
    doc_unref(*d);
}
#define doc_auto __attribute__((cleanup(doc_cleanup)))

const char *doc_joined_bytes(const struct doc *d); /* This is the slow path of doc_bytes. */

/* Returns the document's content.
 *
 * For a split document, this function and doc_root join the parts into a copy that exists as long as the document does,
 * which undoes the saving of memory. Code that runs for every pod must use doc_path, doc_put or doc_whole instead. */
static inline struct str doc_bytes(const struct doc *d)
{
    return (struct str){d->part_count ? doc_joined_bytes(d) : d->own, d->len};
}
/* Returns the document's top-level value, or MP_END if `d` is NULL. This takes constant time, because the bytes are
 * known to be one whole value. */
static inline struct mp doc_root(const struct doc *d)
{
    return d ? mp_whole(doc_bytes(d).p, d->len) : (struct mp){0};
}
/* Returns the value at the path. It joins a split document only for "metadata" and "metadata.managedFields". */
struct mp doc_path(const struct doc *d, const char *dotted);
/* Appends the document's content. */
void doc_put(const struct doc *d, struct buf *out);
/* Appends the document's content as a msgpack bin value. */
void doc_put_bin(const struct doc *d, struct buf *out);
/* Returns a new reference to an equal document that is not split, which is `d` itself or a copy. `d` may be NULL. */
struct doc *doc_whole(const struct doc *d);
/* Returns whether the documents have the same bytes, or are both NULL. */
bool doc_equal(const struct doc *a, const struct doc *b);
/* Returns whether the documents have the same value at this path, as mp_same compares. A NULL path is the root. */
bool doc_same_at(const struct doc *a, const struct doc *b, const char *dotted);

/* The table of interned documents of one world (the cluster state), in which equal documents exist only once. The table
 * holds a reference to each. docs_sweep drops the documents that have no other references, and checks a few slots per
 * call. The table is not thread-safe. */
struct docs {
    struct hash_set by_bytes;
    size_t sweep_at;
    /* A cache of the most recently interned documents, because one log entry often uses the same ones for thousands of
     * objects. */
    struct {
        /* The document that was passed to docs_intern, and the table's equal one. Both references are held until the
         * next sweep. */
        struct doc *given, *known;
    } last[2];
};
/* Takes over the caller's reference to `d`, and returns a reference to the table's document with the same bytes. */
struct doc *docs_intern(struct docs *table, struct doc *d);
/* Returns a new reference to the table's document with these bytes, which are copied only if there is none yet. */
struct doc *docs_intern_bytes(struct docs *table, struct str bytes);
/* Access the cache in `last`. docs_recall returns a new reference, or NULL if `given` is not in the cache. */
void docs_remember(struct docs *table, struct doc *given, struct doc *known);
struct doc *docs_recall(struct docs *table, const struct doc *given);
void docs_sweep(struct docs *table, size_t steps);
void docs_free(struct docs *table);

/* An index of documents by their keys (doc_key), for reading files that refer to documents by key. It is not
 * thread-safe. */
struct doc_index {
    struct map by_key;
};
/* Adds the document and takes over the caller's reference. Returns a borrowed pointer to the indexed document with this
 * key, which may be one that was added earlier. */
struct doc *doc_index_add(struct doc_index *x, struct doc *d);
/* Returns a borrowed pointer to the document with this key, or NULL if there is none. */
struct doc *doc_index_find(const struct doc_index *x, const struct digest *key);
/* Interns the documents that have at least two references besides that of the index. Call it after loading a keyframe.
 * It skips the other documents, such as most statuses, which only one object uses. */
void doc_index_share(const struct doc_index *x, struct docs *table);
void doc_index_free(struct doc_index *x);
