/* Decodes and checks the body of a write request, producing a document that fits the schema of its kind.
 *
 * A function that returns false has already sent an error response. */
#pragma once

#include "api/server/request.h"

/* How unknown and duplicate fields in a body are handled (?fieldValidation). */
enum strictness {
    FIELDS_WARN,   /* The fields are dropped with a warning. */
    FIELDS_IGNORE, /* The fields are dropped silently. */
    FIELDS_STRICT, /* The request is rejected. */
    /* Unknown fields are rejected with the error message of server-side apply, because no field manager can own
     * them. */
    FIELDS_OWNED,
};

struct write_options {
    bool dry_run;
    bool patched; /* The document is the result of a patch. */
    bool applied; /* The document is an apply configuration, or the result of applying one. */
    enum strictness unknown_fields;
    /* The current document if it conforms to the schema of its CRD (kube/crd/served.h), and otherwise empty. */
    struct str conforming;
};
/* Parses ?dryRun and ?fieldValidation. */
MUST_CHECK bool write_options_parse(struct request *r, struct write_options *out);

/* Decodes a JSON, YAML or protobuf body to msgpack. `type` is the schema for protobuf; if it is NULL, the schema of the
 * kind that the body names is used. If `may_be_empty` is set, an empty body is accepted and leaves `out` empty. */
MUST_CHECK bool body_read(struct request *r, const struct type *type, bool may_be_empty,
                          struct buf *out);
/* Parses the body as JSON or YAML, and records duplicate fields in r->repeated for body_check_structure. */
MUST_CHECK int body_parse(struct request *r, bool yaml, struct buf *out, struct error *err);
/* Returns whether the text names this API version. The core group may also be written with a slash, as in "/v1". */
bool body_version_is(struct str given, const char *api_version);
/* Checks that the document's apiVersion and kind, if present, match the route. A custom resource must have both. */
bool body_check_kind(struct request *r, struct mp doc);
/* Checks apiVersion and kind against the given values, for a body whose kind differs from the route's. */
bool body_check_type(struct request *r, struct mp doc, const char *api_version, const char *kind);
bool body_check_named(struct request *r, struct mp doc); /* Checks that metadata.name is set. */
/* Checks that the path of a write to a collection has a namespace, if the kind needs one. */
bool body_check_scope(struct request *r);
/* Checks that metadata.namespace and metadata.name, if present, match the path. The name is only checked if the path
 * has one. */
bool body_check_path(struct request *r, struct mp doc);
/* Checks only the namespace. As in Kubernetes, the error has another wording for an update. */
bool body_check_namespace(struct request *r, struct mp doc, bool is_update);
/* Checks the types of the fields and appends the document to `out` without its unknown fields. Unknown and duplicate
 * fields are reported according to o->unknown_fields. */
bool body_check_structure(struct request *r, const struct write_options *o, struct mp doc,
                          struct buf *out);
/* Responds that an apply configuration is invalid, with the status code and message that Kubernetes uses. */
void body_refuse_config(struct request *r, const char *why);
