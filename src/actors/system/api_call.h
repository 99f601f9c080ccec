/* HTTP calls that controllers make to aggregated API servers, kubelets, conversion webhooks and other clusters. The
 * core thread does no I/O, so it hands each call to another thread and receives the response like any other input. The
 * log records only what the controller does with the response. */
#pragma once

#include "actors/system/system.h"

/* The user name under which the masters make their own calls. */
#define API_CALL_AGGREGATOR "system:kube-aggregator"

/* A request for the exports of another cluster. The call owns the references. */
struct peer_request {
    struct object *member; /* The cluster's ClusterSetMember, or NULL for any other call. */
    struct object *secret; /* The encrypted Secret with the token. */
    unsigned address;      /* The index of the member's address to connect to. */
    struct doc *known;     /* The table of exports to resume from, or NULL. */
    size_t received;       /* The size of the response, which the call fills in. */
};

/* A request to bring stored objects up to date for a StorageVersionMigration. The call owns the references. */
struct rewrite_request {
    struct object *crd; /* The CRD of the objects, or NULL if they are Secrets. */
    /* It is NULL for any other call. Afterwards it has the new form of only those objects that need one. */
    struct object **objects;
    size_t count;
};
void rewrite_request_clear(struct rewrite_request *r);

enum { API_CALL_PARAMS = 2 };
struct api_call {
    struct object *service; /* A reference to the APIService to call. */
    /* A reference to the Node of a kubelet to call instead of a service. `path` is then the whole request target. */
    struct object *kubelet;
    struct peer_request peer;
    struct rewrite_request rewrite;
    const char *method;
    char *path; /* The request path, without percent-encoding. */
    struct {
        const char *name;
        struct buf value; /* If the value is empty, the query parameter is omitted. */
    } params[API_CALL_PARAMS];
    /* The calling user, which is API_CALL_AGGREGATOR or a controller's service account. */
    const char *user;
    unsigned timeout_ms;
    /* Called later on the core thread, after which the call is freed. A caller that no longer wants the response sets
     * it to NULL. */
    void (*done)(struct api_call *c);
    void *data;

    int status;         /* The HTTP status code, or 0 if there was no response. */
    struct doc *answer; /* The parsed response body, or NULL if it is not JSON. */
    struct error err;   /* Describes the failure, unless the status is 2xx. */

    struct inbox_task task; /* Carries the call from one thread to another. */
    void *caller;
};

struct api_caller {
    /* Takes ownership of the call and returns immediately. The finished call is later passed to api_call_end on the
     * core thread. */
    void (*call)(struct api_caller *caller, struct api_call *c);
    /* The front proxy's CA certificate in PEM, which aggregated API servers trust. */
    struct str authority;
};

/* Returns whether aggregated APIs are served, which requires that all masters support them and that this master can
 * call their servers. */
bool api_calls_possible(const struct system *s);
/* Returns the APIService with this name (such as "v1.example.com") if it has a server that can be called, and NULL
 * otherwise. */
struct object *api_call_service(struct system *s, struct str name);
/* Creates a GET request for /apis/GROUP/VERSION followed by `rest`, with a timeout of five seconds. */
struct api_call *api_call_new(struct object *service, const char *user, const char *rest);
/* Creates a GET request for `target` to the kubelet of the Node, with a timeout of five seconds. */
struct api_call *api_call_to_kubelet(struct object *node, const char *target);
void api_call_start(struct system *s, struct api_call *c, void (*done)(struct api_call *c),
                    void *data);
void api_call_end(struct api_call *c);
/* Returns the groups of a calling user as a NULL-terminated array. */
const char *const *api_call_groups(const char *user);
