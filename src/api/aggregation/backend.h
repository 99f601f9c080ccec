/* The servers of aggregated APIs, as a master reaches them: through their Service, with the certificate of the front
 * proxy, which lets it name any user.
 *
 * Connections are used again for some seconds, and then closed, so that requests follow the Service's endpoints.
 * Belongs to the thread of its loop. */
#ifndef LOGSHIP_API_AGGREGATION_BACKEND_H
#define LOGSHIP_API_AGGREGATION_BACKEND_H

#include "api/connect/service_dialer.h"
#include "proto/object/object.h"

struct derived_ca;

struct backends *backends_new(const struct service_dialer_options *options,
                              const struct derived_ca *front_proxy);
/* Frees it when the last lease is over, and calls `closed` then. */
void backends_close(struct backends *all, void (*closed)(void *arg), void *arg);

/* A client of one server, for one call. */
struct backend_lease {
    struct backend *backend;
    struct http_client *client;
    uint64_t opened_ms;
};
/* `fresh`: with a new connection, for calls that must not be sent twice. E_INVALID: the APIService is of no use. */
int backend_lease(struct backends *all, const struct object *service, bool fresh,
                  struct backend_lease *out, struct error *err);
void backend_release(struct backend_lease *l);

/* A call that the master makes for itself, with the whole answer. */
struct backend_call {
    const char *method, *target; /* read at the start only */
    const char *user, *const *groups;
    unsigned timeout_ms;
    /* err->code 0: there is a status, and the answer is whole. May free the call, and has to free the answer. */
    void (*done)(struct backend_call *c, const struct error *err);
    int status;
    struct buf answer;
    struct backend_lease lease;
    uint64_t deadline_ms;
    struct error why; /* it was cut off */
};
/* Nonzero: `done` does not come. */
int backend_call(struct backends *all, const struct object *service, struct backend_call *c,
                 struct error *err);

#endif
