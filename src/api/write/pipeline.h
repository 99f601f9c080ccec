/* The steps of a write that depend only on the object: preparing, defaulting, adjusting and validating it. They do no
 * I/O and know no request, so that `logship preflight` gets the same verdicts as the API server.
 *
 * The documents are in the stored form, which served_prune and version_to_stored produce from what a client has sent.
 * The server runs mutating admission before pipeline_create, and between the two steps of an update. */
#pragma once

#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

struct pipeline {
    const struct kind *kind;
    const struct kind_version *served; /* Errors use the field names of this API version. */
    const char *subresource;           /* A name such as "status", or NULL. */
    bool is_legacy;                    /* The cluster has legacy behavior enabled. */
    bool skips_crd_rules; /* The cluster does not enforce x-kubernetes-validations yet. */
    /* The stored document if it conforms to the schema of its CRD (kube/crd/served.h), and otherwise empty. */
    struct str conforming;
};

/* Appends `doc` with its defaults. `old` is the stored document, or MP_END. */
void pipeline_default(const struct pipeline *p, struct mp doc, struct mp old, struct buf *out);
/* Validates a complete document. `old` is the stored document, or MP_END. A CRD rule that fails on a value that the
 * update does not change is added to `warnings`. */
void pipeline_validate(const struct pipeline *p, struct mp doc, struct mp old,
                       struct causes *errors, struct causes *warnings);

struct pipeline_creation {
    struct mp doc;
    struct str ns;
    struct str name; /* A generated name. If name.p is NULL, the document keeps its own. */
    struct mp user;  /* The UserInfo of the requester of a CertificateSigningRequest. */
    int64_t now_s;
    /* The complete and valid spec of a pod whose `doc` has none (known_specs.h). It is empty otherwise. */
    struct str known_spec;
};
struct pipeline_created {
    struct mp doc;  /* The complete document. */
    struct mp sent; /* The client's document with defaults, whose fields the client owns. */
    /* The verdict on the pod's spec holds for any metadata. */
    bool is_spec_reusable;
    struct causes warnings;
    struct buf defaulted, adjusted, requested; /* The storage of the two documents. */
};
/* Completes a new object with its metadata, initial status and defaults, and validates it. `out` must be zeroed. */
void pipeline_create(const struct pipeline *p, const struct pipeline_creation *c,
                     struct pipeline_created *out, struct causes *errors);
void pipeline_created_free(struct pipeline_created *c);
#define pipeline_created_auto __attribute__((cleanup(pipeline_created_free)))

/* Writes the document that an update of `old` requests, with this namespace and name and with its defaults. `out`
 * must be empty. */
void pipeline_begin_update(const struct pipeline *p, struct mp doc, struct mp old, struct str ns,
                           struct str name, struct buf *out);
/* Adjusts the requested document in place (adjust.h and data_source.h in kube/defaults), and validates it as
 * pipeline_validate does. */
void pipeline_finish_update(const struct pipeline *p, struct buf *doc, struct mp old,
                            struct causes *errors, struct causes *warnings);
