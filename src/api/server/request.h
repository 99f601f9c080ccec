/* One request: what its client asked for, and what was found out about it so far.
 *
 * A request lives as long as its exchange and everything under way for it (a query, a command): it
 * is counted by references. When the client disconnects, `x` turns NULL, and results that arrive
 * later are dropped. Slices of the exchange (body, parameters) are valid exactly while `x` is not
 * NULL. Everything runs on the instance's thread. */
#ifndef LOGSHIP_API_SERVER_REQUEST_H
#define LOGSHIP_API_SERVER_REQUEST_H

#include "api/encoding/encode.h"
#include "api/routing/route.h"
#include "api/server/api_internal.h"
#include "api/server/flow.h"
#include "api/server/plain_path.h"
#include "net/http_server/http_server.h"
#include "proto/schema/causes.h"

struct request {
    unsigned refs;
    struct api *api;
    struct http_exchange *x; /* NULL: the client has disconnected */
    char *path;              /* what the route's slices point into */
    struct route route;
    const struct plain_path *plain; /* of ROUTE_OTHER, or NULL */
    struct definition *definition;  /* a reference: what the route of a custom kind points into */
    struct form form;               /* of the answer */
    int64_t now_s;                  /* by which ages are counted; 0: the clock */
    istr user;
    bool masters;          /* the user is in system:masters */
    bool impersonates;     /* `user` is the one that the client acts as (impersonate.h) */
    bool is_account;       /* authenticated by the token of a service account */
    bool is_node;          /* authenticated by the token of a node */
    istr own_user;         /* impersonates: the user that was authenticated */
    struct buf own_groups; /* impersonates: its groups, as a msgpack list */
    char *credential;      /* names the token of a service account or node; NULL: another one */
    struct buf account;    /* the UserInfo of such a token, unless the request only reads */
    struct request_id id;  /* the client gets it as Audit-Id */
    uint32_t commands;     /* sent so far; each has an id of its own */
    struct doc *client;    /* the caller of its commands, for the log, or NULL */
    /* For admission (api/admission/admit.h). */
    struct doc *requester; /* or NULL */
    unsigned admitted;     /* the phases that are over */
    bool is_readmitted;    /* The leader knew a rule that this master did not, so it began again. */
    struct request_audit *audited; /* for Kubernetes' audit log (request_audit.h), or NULL */
    struct flow_ticket seat;       /* held while the request is worked on, or queued for that */
    struct flow_ticket stream;     /* of a watch or a log: held until it ends */
    struct task task;              /* the next step of long work */
    bool warned;                   /* `headers` has a warning */
    bool traced;    /* the log says that it reads old Secrets (api/auth/access_events.h) */
    bool refreshed; /* it began again after a linearizable read (dispatch.c) */
    void *state;    /* of the verb, freed with the request */
    void (*state_free)(void *state);
    void (*on_result)(struct request *r, const struct result *result); /* of its command */
    atomic_bool *left; /* set when the client disconnects: for work on other threads; or NULL */
    uint64_t began_us; /* this and the next line: see request_metrics.h */
    atomic_uint *counted;
    struct buf headers;  /* further header lines of the answer, such as warnings */
    struct buf repeated; /* fields that the body gives twice, as from json_parse_noting */
};

/* A new request, with its route but without a user. The exchange holds the only reference. */
struct request *request_new(struct api *a, struct http_exchange *x);
struct request *request_ref(struct request *r);
void request_unref(struct request *r);
/* The id of its next command: that of the request, apart from REQUEST_ID_COUNTER bytes at the end,
 * which are zero in the Audit-Id. */
struct request_id request_next_id(struct request *r);
void request_id_text(const struct request *r, char out[UID_TEXT]); /* as in the Audit-Id */
/* Finds the route again, among the kinds that are served now. */
void request_route(struct request *r);
/* Gives the exchange to somebody else, who answers it or returns it. Until then the request is like
 * one whose client has disconnected, and lives only by the caller's own reference. */
struct http_exchange *request_lend_exchange(struct request *r);
void request_return_exchange(struct request *r, struct http_exchange *x);
/* For long work on other threads, which should end with its client: sets `left` when that one closes its
 * side or disconnects. NULL: the work is done. */
void request_tell_left(struct request *r, atomic_bool *left);
/* The request waits for another server, which must not keep others waiting: gives its seat up. */
void request_wait_outside(struct request *r);
/* Runs a step of long work in a later turn of the loop; see task_queue.h. */
void request_run_later(struct request *r, void (*step)(struct task *t));
/* Frees the state of the verb, for another verb to take over. */
void request_clear_state(struct request *r);

/* A parameter like ?watch=true: as in Kubernetes, everything but "false" and "0" means yes. */
bool request_flag(struct request *r, const char *param);
/* Is it a watch, by a deprecated path below /watch/ or by ?watch=true? With a name in the path, the
 * parameter has no effect. */
bool request_watches(struct request *r);
/* The host and port that the client has asked, which it can reach whatever lies between. */
struct str request_host(const struct request *r);
/* Encodes objects of the route in the form that the client asked for. */
struct encoder request_encoder(const struct request *r);

#endif
