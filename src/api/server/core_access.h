/* Lets request handlers read the core's state and send commands to it. */
#pragma once

#include "actors/system/gate_status.h"
#include "api/server/request.h"

/* Sends a query to the core. The caller must have set its `on_core` and `done`. */
void api_query(struct api *a, struct gate_query *query, enum freshness freshness);

/* A read of objects from the core, which yields `count` objects in sorted order, possibly none. The fetch holds
 * references to them until it is freed, which happens after `then` returns. `then` may take ownership of `objects` by
 * setting the field to NULL. */
struct fetch {
    struct gate_query query;
    struct request *request;
    const struct kind *kind;
    char *ns;          /* The namespace, or NULL for all namespaces and for cluster-scoped kinds. */
    char *name;        /* The object's name, or NULL to read all objects. */
    char *node;        /* The node whose pods are wanted, or NULL. */
    bool is_postponed; /* The read has been confirmed, but the objects need another query. */
    struct object **objects;
    size_t count;
    uint64_t known; /* An earlier revision to compare with, or 0 for an unconditional read. */
    /* If set, the objects are read only if none has changed since `known`. If clear, they are read only if some
     * have. */
    bool if_unchanged;
    /* The result of the comparison: no object of the kind has changed since `known`. */
    bool unchanged;
    uint64_t revision;          /* The revision of the state that was read. */
    struct gate_status *status; /* The master's status if `kind` is NULL, and NULL otherwise. */
    void (*then)(struct request *r, struct fetch *f);
};
/* Reads the named object, all objects if name.p is NULL, or the master's status if `kind` is NULL, and then calls
 * `then`. `then` is not called if the client has disconnected. If no leader confirms the read, the client gets an error
 * response and `then` is not called either. */
void fetch_start(struct request *r, const struct kind *kind, struct str ns, struct str name,
                 enum freshness freshness, void (*then)(struct request *r, struct fetch *f));
/* Like fetch_start for the pods of one node. An earlier state has no index of them and yields all pods, so the caller
 * must still filter. */
void fetch_node_pods(struct request *r, struct str ns, struct str node, enum freshness freshness,
                     void (*then)(struct request *r, struct fetch *f));
/* Like fetch_start for all objects of a kind, but reads nothing if none has changed since the revision `known`. */
void fetch_changed(struct request *r, const struct kind *kind, struct str ns, uint64_t known,
                   enum freshness freshness, void (*then)(struct request *r, struct fetch *f));
/* Like fetch_start for all objects of a kind, but reads them only if none has changed since the revision `known`. */
void fetch_unchanged(struct request *r, const struct kind *kind, struct str ns, uint64_t known,
                     enum freshness freshness, void (*then)(struct request *r, struct fetch *f));
/* Releases each object and frees the array, which may be NULL. */
void objects_free(struct object **objects, size_t count);

/* Sends the command, and passes its result to `then` if the client is still connected. If the command has a malformed
 * document, which no master could read, it is not sent and the client gets a 500. */
void request_command(struct request *r, struct command *c,
                     void (*then)(struct request *r, const struct result *result));
/* Sends a command without checking its documents. Several such commands may be in flight for one request. `done` runs
 * even if the client has disconnected. c->data holds a reference to the request, which `done` must release. */
void request_send_command(struct request *r, struct command *c,
                          void (*done)(struct command *c, const struct result *result));
/* Passes on the notes from the admission review of the named object: warnings go to the client, and annotations and
 * denials are recorded for auditing. */
void request_pass_notes(struct request *r, const struct doc *notes, struct str name, bool dry_run);
/* Restarts the request and returns true if the leader rejected its command because it has not been through admission. A
 * request is restarted at most once. */
bool request_restart_for_admission(struct request *r, const struct result *result);
