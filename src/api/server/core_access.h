/* Requests and the core: reading its state, and sending commands. */
#ifndef LOGSHIP_API_SERVER_CORE_ACCESS_H
#define LOGSHIP_API_SERVER_CORE_ACCESS_H

#include "actors/system/gate_status.h"
#include "api/server/request.h"

/* Sends a query whose on_core and done are set. */
void api_query(struct api *a, struct gate_query *query, enum freshness freshness);

/* Reads `count` objects in order, or none. They keep a reference until the fetch is freed, which is
 * after `then` has returned; `then` may take `objects` over by setting the field to NULL. */
struct fetch {
    struct gate_query query;
    struct request *request;
    const struct kind *kind;
    char *ns;   /* NULL: all namespaces, or cluster-scoped */
    char *name; /* NULL: all objects */
    struct object **objects;
    size_t count;
    uint64_t known;    /* an earlier revision; 0: it does not matter */
    bool if_unchanged; /* read only if the objects are as they were then; else only if not */
    bool unchanged;    /* they are */
    uint64_t revision; /* of the state that was read */
    struct gate_status *status; /* when `kind` is NULL, else NULL */
    void (*then)(struct request *r, struct fetch *f);
};
/* `then` is not called when the client has disconnected, nor when no leader confirms the read; that
 * is answered here. */
void fetch_start(struct request *r, const struct kind *kind, struct str ns, struct str name,
                 enum freshness freshness, void (*then)(struct request *r, struct fetch *f));
/* The same for all objects of a kind, unless they are as they were at the revision `known`. */
void fetch_changed(struct request *r, const struct kind *kind, struct str ns, uint64_t known,
                   enum freshness freshness, void (*then)(struct request *r, struct fetch *f));
/* Fetches them only if none has changed since the revision `known`. */
void fetch_unchanged(struct request *r, const struct kind *kind, struct str ns, uint64_t known,
                     void (*then)(struct request *r, struct fetch *f));
void objects_free(struct object **objects, size_t count);

/* Sends the command. `then` gets the result if the client is still connected. A command with a
 * document that no master could read is answered with 500 instead. */
void request_command(struct request *r, struct command *c,
                     void (*then)(struct request *r, const struct result *result));
/* The same without the check, and for several commands at a time: `done` runs in any case. The
 * command's data is the request, with a reference that `done` gives back. */
void request_send_command(struct request *r, struct command *c,
                          void (*done)(struct command *c, const struct result *result));
/* Passes on what a review of the object with this name adds: warnings for the client, annotations and refusals for the
 * audit log. */
void request_pass_notes(struct request *r, const struct doc *notes, struct str name, bool dry_run);
/* True: the leader has returned the command because it lacks admission, and the request has begun again. */
bool request_admits_again(struct request *r, const struct result *result);

#endif
