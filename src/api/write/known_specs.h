/* A cache of the pod specs that clients have recently sent. The pods that an operator or a batch system creates usually
 * differ in their metadata but have one of a few specs. A known spec is not pruned, defaulted and validated again, and
 * its part of managedFields is not computed again.
 *
 * The cache is cleared when it reaches its size limit. It does no I/O and belongs to one thread. */
#pragma once

#include "proto/object/object.h"

/* The result for a valid spec. All documents are NULL if the spec is not known. */
struct known_spec {
    struct doc *complete; /* The spec with its defaults. */
    /* The fields that the pod's creator owns, which is the value of "f:spec" in managedFields. */
    struct doc *fields;
    struct doc *body; /* The body of the first pod, whose parts later pods share (doc_split.h). */
};
void known_spec_release(struct known_spec *s);
/* Works like object_split for a complete pod with this spec, but does not parse the spec and its field set again. The
 * body is split if it has the parts of s->body. The result points into `pod`, which may have lost its spec. */
int known_spec_split(const struct known_spec *s, struct buf *pod, struct object_parts *out,
                     struct error *err);

/* Returns the cache key, which covers everything that the result depends on: the spec as it was sent, how the request
 * treats unknown fields (an enum strictness), and whether legacy behavior is enabled. */
struct digest known_spec_key(struct mp spec, unsigned strictness, bool is_legacy);

struct known_specs;
struct known_specs *known_specs_new(void);
void known_specs_forget(struct known_specs *k);
void known_specs_free(struct known_specs *k);

/* Looks up a spec. The caller releases the result with known_spec_release. */
struct known_spec known_specs_find(struct known_specs *k, const struct digest *key);
/* Returns the number of cache hits. */
uint64_t known_specs_hits(const struct known_specs *k);
/* Remembers the spec of a valid new pod, whose managedFields must have only the entry of its creator. `*body`
 * is the body of that pod, which may be replaced with an equal one that is split. */
void known_specs_keep(struct known_specs *k, const struct digest *key, struct mp pod,
                      struct doc **body);
