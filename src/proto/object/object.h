/* One version of one object.
 *
 * An object has three parts. All its versions share the ident: kind, namespace, name and uid. Many
 * objects share a body: labels, annotations, owners, finalizers, spec and data, without anything
 * that belongs to one object only. Revision, status, deletion, and the node of a pod belong to the
 * version. A version never changes; every change makes a new one. So a version can be given to any
 * thread by reference. A pod costs a few hundred bytes, because it shares its body and most of its
 * status with others (doc.h, object_status.h).
 *
 * The Kubernetes form of an object, with metadata.uid, resourceVersion, spec.nodeName and the rest
 * in their places, exists only at the edges: object_split takes it apart, object_put_doc builds it.
 *
 * body: a msgpack map as in JSON, but without apiVersion, kind, status, metadata.{name, namespace,
 * uid, resourceVersion, generation, creationTimestamp, deletionTimestamp,
 * deletionGracePeriodSeconds, selfLink}, and for pods without spec.nodeName. metadata is always
 * there, maybe empty.
 *
 * status: a map, or none. A custom kind without the status subresource keeps its status in the
 * body. If the kind had the subresource once, an old status may still be there; the one in the body
 * counts then. */
#ifndef LOGSHIP_PROTO_OBJECT_OBJECT_H
#define LOGSHIP_PROTO_OBJECT_OBJECT_H

#include "base/error.h"
#include "proto/object/object_status.h"
#include "proto/schema/schema.h"

struct uid {
    unsigned char bytes[16];
};
#define UID_TEXT 37
void uid_text(const struct uid *u, char out[UID_TEXT]);
bool uid_parse(struct str text, struct uid *out);
bool uid_equal(const struct uid *a, const struct uid *b);

/* As a macro because a structure that ends with an ident can have its members as its own (world.h). */
#define IDENT_MEMBERS                                                                              \
    atomic_uint refs;                                                                              \
    uint16_t name_len;                                                                             \
    uint16_t before; /* bytes of the structure that it is the end of */                            \
    const struct kind *kind;                                                                       \
    istr ns; /* NULL: cluster-scoped */                                                            \
    struct uid uid;                                                                                \
    uint64_t created_revision;                                                                     \
    int64_t created_s; /* creationTimestamp, Unix seconds */                                       \
    char name[];

struct ident {
    IDENT_MEMBERS
};
enum { IDENT_NAME_MAX = UINT16_MAX };
struct ident *ident_new(const struct kind *kind, istr ns, struct str name);
/* With this many zeroed bytes before it, which are freed with it. */
struct ident *ident_new_behind(size_t before, const struct kind *kind, istr ns, struct str name);
struct ident *ident_ref(struct ident *);
void ident_unref(struct ident *);

struct object {
    atomic_uint refs;
    uint32_t generation; /* as it is stored; clients see object_generation() */
    struct ident *id;
    uint64_t revision; /* resourceVersion: that of the event that made this version */
    struct doc *body;
    struct object_status status;
    istr node;            /* pods: spec.nodeName, or NULL */
    int64_t deleted_s;    /* deletionTimestamp, 0: not being deleted */
    int32_t grace_s;      /* deletionGracePeriodSeconds, meaningful when deleted_s != 0 */
    bool sealed;          /* it has a digest */
    struct digest digest; /* of this version; summed into the state digest */
};

/* A new version; it takes the caller's references to id, body and status. */
struct object *object_new(struct ident *id, struct doc *body, struct doc *status);
/* A copy that shares ident and documents. The caller changes it, then publishes it with
 * object_seal. */
struct object *object_next(const struct object *o);
void object_seal(struct object *o); /* computes the digest; the version never changes then */
void objects_seal(struct object *const *objects, size_t n); /* takes less time for each */
struct object *object_ref(struct object *o);
/* A new reference to this version, or to an equal one whose status is a document (status_doc). NULL stays NULL. */
struct object *object_whole(struct object *o);
void object_unref(struct object *o);
/* For a loop over many objects that is at number i: else it waits for the memory of each. */
static inline void objects_prefetch(struct object *const *objects, size_t i, size_t count)
{
    enum { AHEAD = 16 };
    if (i + AHEAD >= count || !objects[i + AHEAD]) return;
    __builtin_prefetch(objects[i + AHEAD]);
    __builtin_prefetch(&objects[i + AHEAD]->node);
}
/* Nobody else has a reference: the owner may still change it. */
static inline bool object_is_alone(struct object *o)
{
    return atomic_load_explicit(&o->refs, memory_order_acquire) == 1;
}

/* Namespaces and definitions of custom kinds go when they are empty, not after some time. */
static inline bool object_has_grace(const struct object *o)
{
    return o->deleted_s && o->id->kind != kind_namespace && o->id->kind != kind_crd;
}

/* metadata.generation, 0: none. Kinds that had none in earlier releases store the number of changes, so
 * that an old log folds to the same state. Being deleted is a change that is stored only after
 * another one. */
static inline uint32_t object_generation(const struct object *o)
{
    if (!o->id->kind->counts_changes) return o->generation;
    return 1 + o->generation + (o->deleted_s && !o->generation);
}

static inline struct str object_name(const struct object *o)
{
    return (struct str){o->id->name, o->id->name_len};
}
static inline struct mp object_labels(const struct object *o)
{
    return doc_path(o->body, "metadata.labels");
}

/* Appends the whole Kubernetes form as msgpack: apiVersion and kind first, then metadata, spec...,
 * status. `version` names the first two; NULL: the storage version, and for custom kinds, whose
 * versions only their definition has, empty texts. A custom object comes exactly as it is stored;
 * clients get it through served_put_doc (crd). */
void object_put_doc(const struct object *o, const struct kind_version *version, struct buf *out);

/* The parts of a document in Kubernetes form. All slices point into that document. */
struct object_parts {
    struct str name, ns, generate_name, node;
    struct str uid, resource_version;
    int64_t generation;        /* 0: not given */
    struct doc *body, *status; /* references that the caller owns; status may be NULL */
};
/* E_INVALID: a part has the wrong type. */
int object_split(const struct kind *kind, struct mp whole, struct object_parts *out,
                 struct error *err);

/* A version as bytes, for keyframes and their transfer. Body and status are named by their keys
 * (doc_key) and travel apart; `find` returns a new reference to the document with this key, or NULL.
 * E_CORRUPT for any damaged input. */
void object_encode(const struct object *o, struct buf *out);
/* The same without its documents. Slices point into bytes. */
struct object_reference {
    const struct kind *kind;
    struct str ns, name, uid, node;
    uint64_t created_revision, revision, generation;
    int64_t created_s, deleted_s, grace_s;
    struct digest body, status; /* keys */
    bool has_status;
};
int object_peek(struct str bytes, struct object_reference *out, struct error *err);
int object_decode(struct str bytes, struct doc *(*find)(void *ctx, const struct digest *),
                  void *ctx, struct object **out, struct error *err);
/* The second half of object_decode, but the caller seals the result: objects_seal is quicker for many. */
int object_from_reference(const struct object_reference *r,
                          struct doc *(*find)(void *ctx, const struct digest *), void *ctx,
                          struct object **out, struct error *err);

#endif
