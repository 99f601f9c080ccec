/* A pool of connections to aggregated API servers. A master reaches each server through its Service and authenticates
 * with the front proxy certificate, which allows it to act on behalf of any user.
 *
 * A connection is reused for a few seconds and then closed, so that requests follow changes in the Service's endpoints.
 * The pool may be used only on the thread of its event loop. */
#pragma once

#include "api/connect/service_dialer.h"
#include "proto/object/object.h"

struct derived_ca;

struct backends *backends_new(const struct service_dialer_options *options,
                              const struct derived_ca *front_proxy);
/* Frees the pool once the last lease has been released, and then calls `closed`. */
void backends_close(struct backends *all, void (*closed)(void *arg), void *arg);

/* An HTTP client for one server, borrowed from the pool for one call. */
struct backend_lease {
    struct backend *backend;
    struct http_client *client;
    uint64_t opened_ms;
};
/* Leases a client for the APIService's server. If `fresh` is set, the client uses a new connection, as required for
 * calls that must not be sent twice. Returns E_INVALID if the APIService's spec is unusable. */
int backend_lease(struct backends *all, const struct object *service, bool fresh,
                  struct backend_lease *out, struct error *err);
void backend_release(struct backend_lease *l);

/* A call that the master makes on its own behalf. The whole response is buffered. */
struct backend_call {
    const char *method, *target; /* The method and target are read only when the call starts. */
    const char *accept;          /* The Accept header, or NULL for plain JSON. */
    const char *user, *const *groups;
    unsigned timeout_ms;
    /* Called when the call ends. If err->code is 0, `status` is set and `answer` is complete. The callback must free
     * `answer`, and may free the call. */
    void (*done)(struct backend_call *c, const struct error *err);
    int status;
    struct buf answer;
    struct backend_lease lease;
    uint64_t deadline_ms;
    struct error why; /* The reason why the response was aborted, if it was. */
};
/* Starts the call. If it returns an error, `done` is not called. */
int backend_call(struct backends *all, const struct object *service, struct backend_call *c,
                 struct error *err);
