/* The in-memory representation of one version of an API object.
 *
 * An object has three parts. The ident holds the kind, namespace, name and UID, and is shared by all versions of the
 * object. The body holds the labels, annotations, owners, finalizers, spec and data. It contains nothing that is unique
 * to one object, so many objects can share it. The version itself holds the revision, the status, the deletion state
 * and a pod's node.
 *
 * A version is immutable, and every change creates a new one, so a reference to it can be passed to any thread. A pod
 * needs only a few hundred bytes, because it shares its body and most of its status with other pods (doc.h,
 * object_status.h).
 *
 * The Kubernetes form of an object, with metadata.uid, resourceVersion, spec.nodeName and the rest in their usual
 * places, exists only for input and output. object_split takes it apart, and object_put_doc builds it.
 *
 * The body is a msgpack map with the structure of the object's JSON, but without apiVersion, kind, status,
 * metadata.{name, namespace, uid, resourceVersion, generation, creationTimestamp, deletionTimestamp,
 * deletionGracePeriodSeconds, selfLink} and a pod's spec.nodeName. It always has a metadata map, which may be empty.
 *
 * The status is a map, or is absent. A custom resource without the status subresource keeps its status in the body. If
 * its CRD once had the subresource, an old separate status may still exist; the one in the body then takes
 * precedence. */
#pragma once

#include "base/error.h"
#include "proto/object/object_status.h"
#include "proto/schema/schema.h"

struct uid {
    unsigned char bytes[16];
};
#define UID_TEXT 37
void uid_text(const struct uid *u, char out[UID_TEXT]);
MUST_CHECK bool uid_parse(struct str text, struct uid *out);
bool uid_equal(const struct uid *a, const struct uid *b);

/* The members of struct ident. They are a macro so that a structure that ends with an ident can also expose them as its
 * own members (actors/actor.h). */
#define IDENT_MEMBERS                                                                              \
    atomic_uint refs;                                                                              \
    uint16_t name_len;                                                                             \
    uint16_t before; /* The ident's offset in the structure that it ends. */                       \
    const struct kind *kind;                                                                       \
    istr ns; /* This is NULL for a cluster-scoped object. */                                       \
    struct uid uid;                                                                                \
    uint64_t created_revision;                                                                     \
    int64_t created_s; /* The creationTimestamp in Unix seconds. */                                \
    char name[];

struct ident {
    IDENT_MEMBERS
};
enum { IDENT_NAME_MAX = UINT16_MAX };
struct ident *ident_new(const struct kind *kind, istr ns, struct str name);
/* Creates an ident that is preceded by `before` zeroed bytes in the same allocation. Those bytes are freed with the
 * ident. */
struct ident *ident_new_embedded(size_t before, const struct kind *kind, istr ns, struct str name);
struct ident *ident_ref(struct ident *);
void ident_unref(struct ident *);

struct object {
    atomic_uint refs;
    /* The stored generation. Clients see the result of object_generation(). */
    uint32_t generation;
    struct ident *id;
    uint64_t revision; /* The revision of the event that produced this version. */
    /* The resourceVersion that a recorded cluster gave to this version, or 0 if the version was not recorded. */
    uint64_t source_version;
    struct doc *body;
    struct object_status status;
    istr node;         /* A pod's spec.nodeName, or NULL if there is none. */
    int64_t deleted_s; /* The deletionTimestamp, or 0 if the object is not being deleted. */
    /* The deletionGracePeriodSeconds. It is meaningful only if deleted_s is not 0, and is -1 if a recorded
     * version has none. */
    int32_t grace_s;
    bool sealed; /* `digest` has been computed. */
    /* The digest of this version, which is one term of the sum that forms the state digest. */
    struct digest digest;
};

/* Returns a new version, which takes over the caller's references to `id`, `body` and `status`. */
struct object *object_new(struct ident *id, struct doc *body, struct doc *status);
/* Returns a copy that shares the ident and the documents of `o`. The caller modifies the copy and then finalizes it
 * with object_seal. */
struct object *object_next(const struct object *o);
/* Computes the version's digest. The version must not be modified afterwards. */
void object_seal(struct object *o);
/* Seals several versions at once, which is faster than calling object_seal for each. */
void objects_seal(struct object *const *objects, size_t n);
struct object *object_ref(struct object *o);
/* Returns a new reference to a version whose status is a single document, so that status_doc can be used. This is `o`
 * itself, or an equal copy if the status of `o` is split. Returns NULL if `o` is NULL. */
struct object *object_whole(struct object *o);
void object_unref(struct object *o);
/* Prefetches a later element for a loop over many objects that is at index i. Without it, the loop would stall on a
 * cache miss for each object. */
static inline void objects_prefetch(struct object *const *objects, size_t i, size_t count)
{
    enum { AHEAD = 16 };
    if (i + AHEAD >= count || !objects[i + AHEAD]) return;
    __builtin_prefetch(objects[i + AHEAD]);
    __builtin_prefetch(&objects[i + AHEAD]->node);
}
/* Returns whether the caller holds the only reference to the object, and may therefore still modify it. */
static inline bool object_is_unshared(struct object *o)
{
    return atomic_load_explicit(&o->refs, memory_order_acquire) == 1;
}

/* Returns whether the object is being deleted with a grace period. Namespaces and CRDs have none, because they are
 * removed once they are empty. */
static inline bool object_has_grace(const struct object *o)
{
    if (o->source_version) return o->deleted_s && o->grace_s >= 0;
    return o->deleted_s && o->id->kind != kind_namespace && o->id->kind != kind_crd;
}

/* Returns the metadata.generation that clients see, or 0 if the object has none.
 *
 * Kinds that had no generation in older versions (counts_changes) store the number of changes instead, so that an old
 * log still folds to the same state. A deletion request counts as a change, but the fold stores it only if the count is
 * already nonzero, so it is added here otherwise. For a CRD, the fold counts it but Kubernetes does not. */
static inline uint32_t object_generation(const struct object *o)
{
    const struct kind *kind = o->id->kind;
    if (o->source_version) return o->generation;
    if (kind->counts_changes) return 1 + o->generation + (o->deleted_s && !o->generation);
    if (kind->hides_generation) return 0;
    return o->generation - (o->deleted_s && o->generation > 1 && kind == kind_crd);
}

/* Returns the metadata.resourceVersion that clients see. */
static inline uint64_t object_resource_version(const struct object *o)
{
    return o->source_version ? o->source_version : o->revision;
}

static inline struct str object_name(const struct object *o)
{
    return (struct str){o->id->name, o->id->name_len};
}
static inline struct mp object_labels(const struct object *o)
{
    return doc_path(o->body, "metadata.labels");
}
static inline struct str object_annotation(const struct object *o, const char *key)
{
    return mp_str(mp_get(doc_path(o->body, "metadata.annotations"), key));
}

/* Appends the complete Kubernetes form of the object as msgpack, in the order apiVersion, kind, metadata, spec and
 * other fields, status.
 *
 * `version` supplies apiVersion and kind, and NULL selects the storage version. For a custom resource, NULL yields
 * empty strings, because only its CRD knows its versions. A custom resource is written exactly as it is stored; clients
 * get it through served_put_doc (kube/crd/served.h). */
void object_put_doc(const struct object *o, const struct kind_version *version, struct buf *out);

/* The parts into which object_split divides a Kubernetes object. All slices point into the original document. */
struct object_parts {
    struct str name, ns, generate_name, node;
    struct str uid, resource_version;
    int64_t generation;        /* The metadata.generation, or 0 if it was not given. */
    struct doc *body, *status; /* The caller owns these references. `status` may be NULL. */
};
/* Splits an object in its Kubernetes form into its parts. Returns E_INVALID if a part has the wrong type. */
int object_split(const struct kind *kind, struct mp whole, struct object_parts *out,
                 struct error *err);

/* Appends the encoding of a version, for keyframes and their transfer. The body and status are stored separately, and
 * the encoding refers to them by their keys (doc_key). */
void object_encode(const struct object *o, struct buf *out);
/* An encoded version as object_peek decodes it, without its documents. The slices point into the encoded bytes. */
struct object_reference {
    const struct kind *builtin; /* The kind, or NULL for a custom resource. */
    struct str kind_key, ns, name, uid, node;
    uint64_t created_revision, revision, generation, source_version;
    int64_t created_s, deleted_s, grace_s;
    struct digest body, status; /* The keys (doc_key) of the two documents. */
    bool has_status;
};
int object_peek(struct str bytes, struct object_reference *out, struct error *err);
/* Decodes the output of object_encode. `find` must return a new reference to the document with the given key, or NULL.
 * Returns E_CORRUPT for any damaged input. */
MUST_CHECK int object_decode(struct str bytes,
                             struct doc *(*find)(void *ctx, const struct digest *), void *ctx,
                             struct object **out, struct error *err);
/* Builds a version from the result of object_peek, which is the second half of object_decode. The caller must seal the
 * result, and can use the faster objects_seal for many objects. */
int object_from_reference(const struct object_reference *r,
                          struct doc *(*find)(void *ctx, const struct digest *), void *ctx,
                          struct object **out, struct error *err);
