/* Support for custom resources whose versions are converted by a webhook (kube/crd/conversion.h). The core stores
 * objects as it receives them. The edge thread converts the objects that it reads to the client's version, and those
 * that it writes to the storage version. */
#pragma once

#include "kube/crd/conversion.h"

struct request;

/* A group of objects that are being converted to the version `to`. */
struct conversion {
    const struct definition_version *to;
    /* A reference to the definition whose webhook is called. If it is NULL, the definition of `to` is used. */
    struct definition *asked;
    /* References to the objects. Each one is replaced by its converted version. */
    struct object **objects;
    size_t count;
    bool once; /* These objects will not be converted again, so the cache is bypassed. */
    /* The request whose client's disconnect cancels the conversion, or NULL. */
    struct request *request;
    struct error err;
    /* Called when the conversion ends, possibly synchronously. c->err is set unless all objects were converted. */
    void (*done)(struct conversion *c);
    void *data;
};

/* The interface that performs conversions. A converter belongs to one thread. api/webhooks/converter.h has the
 * implementation that calls webhooks. */
struct converter {
    void (*convert)(struct converter *self, struct conversion *c);
    void (*forget)(struct converter *self); /* Drops all cached results. */
};

/* Creates a conversion, which takes its own references to the objects and to the definition of `to`. */
struct conversion *conversion_new(const struct definition_version *to,
                                  struct object *const *objects, size_t count,
                                  void (*done)(struct conversion *c), void *data);
/* Frees the conversion. The caller may have taken `objects` and set that field to NULL. */
void conversion_free(struct conversion *c);

/* Returns whether the request is for a custom resource with a conversion webhook, and all masters support
 * conversion. */
bool request_converts(const struct request *r);
/* Returns whether a webhook has to convert the object to the version that the client requested. */
bool request_must_convert(const struct request *r, const struct object *o);
/* Starts the conversion on behalf of the request. It holds a reference to the request until conversion_free. */
void request_start_conversion(struct request *r, struct conversion *c);
/* Returns true if the conversion succeeded and the client is still connected. If it failed, this sends the error
 * response. */
bool request_is_converted(struct conversion *c);
/* Converts the objects to the client's version. `then` is called only on success, and may take ownership of
 * c->objects. */
void request_convert(struct request *r, struct object *const *objects, size_t count,
                     void (*then)(struct request *r, struct conversion *c));
