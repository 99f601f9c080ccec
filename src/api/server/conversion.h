/* Requests for custom kinds whose versions a webhook converts (kube/crd/conversion.h). The core stores what it gets;
 * the edge converts whatever it reads into the client's version, and whatever it writes into the storage version. */
#ifndef LOGSHIP_API_SERVER_CONVERSION_H
#define LOGSHIP_API_SERVER_CONVERSION_H

#include "kube/crd/conversion.h"

struct request;

/* Some objects on their way into one version. */
struct conversion {
    const struct definition_version *to;
    struct definition *asked; /* whose webhook is called; a reference. NULL: that of `to` */
    struct object **objects;  /* references, which are replaced */
    size_t count;
    bool once;               /* nobody will ask for these again */
    struct request *request; /* it stops when this one's client leaves; or NULL */
    struct error err;
    void (*done)(struct conversion *c); /* now or later; c->err says whether all are converted */
    void *data;
};

/* Belongs to one thread. api/webhooks/converter.h has the one that calls webhooks. */
struct converter {
    void (*convert)(struct converter *self, struct conversion *c);
    void (*forget)(struct converter *self); /* drops what it has cached */
};

/* Takes references to the objects, and to the definition. */
struct conversion *conversion_new(const struct definition_version *to,
                                  struct object *const *objects, size_t count,
                                  void (*done)(struct conversion *c), void *data);
void conversion_free(struct conversion *c); /* `objects` may have been taken, and set to NULL */

/* Is the request for such a kind, and do all masters know conversion? */
bool request_converts(const struct request *r);
/* Is the object in another version than the client wants? */
bool request_must_convert(const struct request *r, const struct object *o);
/* Starts it for this request, which it holds until conversion_free. */
void request_start_conversion(struct request *r, struct conversion *c);
/* False: it has failed, and the client was told so, or has left. */
bool request_is_converted(struct conversion *c);
/* Into the client's version. `then` is called on success only, and may take the objects. */
void request_convert(struct request *r, struct object *const *objects, size_t count,
                     void (*then)(struct request *r, struct conversion *c));

#endif
