/* Calls of controllers to the servers of aggregated APIs and to kubelets. The core does no I/O, so it hands a call to
 * another thread, and the answer comes back as an input like any other. Only what a controller makes of it is in the
 * log. */
#ifndef LOGSHIP_ACTORS_SYSTEM_API_CALL_H
#define LOGSHIP_ACTORS_SYSTEM_API_CALL_H

#include "actors/system/system.h"

#define API_CALL_AGGREGATOR "system:kube-aggregator" /* the masters themselves */

enum { API_CALL_PARAMS = 2 };
struct api_call {
    struct object *service; /* the APIService; a reference */
    char *
        kubelet; /* instead of a service: the kubelet's host:port; `path` is then the whole target */
    const char *method;
    char *path; /* not escaped */
    struct {
        const char *name;
        struct buf value; /* empty: it is left out */
    } params[API_CALL_PARAMS];
    const char *user; /* API_CALL_AGGREGATOR, or a controller's service account */
    unsigned timeout_ms;
    /* Core thread, later; the call is freed after it. Whoever no longer waits sets it to NULL. */
    void (*done)(struct api_call *c);
    void *data;

    int status;         /* 0: there was no answer */
    struct doc *answer; /* or NULL: it is no JSON */
    struct error err;   /* unless the status is one of success */

    struct inbox_task task; /* for crossing threads */
    void *caller;
};

struct api_caller {
    /* Takes the call over, returns at once, and gives it to api_call_end on the core's thread. */
    void (*call)(struct api_caller *caller, struct api_call *c);
    struct str authority; /* of the front proxy, in PEM: such servers trust it */
};

/* Aggregated APIs are served: all masters know them, and this one can call their servers. */
bool api_calls_possible(const struct system *s);
/* The APIService of this name ("v1.example.com"), if it has a server that can be called; else NULL. */
struct object *api_call_service(struct system *s, struct str name);
/* A GET of /apis/GROUP/VERSION and `rest`, with five seconds. */
struct api_call *api_call_new(struct object *service, const char *user, const char *rest);
/* A GET of `target` at the kubelet with this address, with five seconds. */
struct api_call *api_call_to_kubelet(const char *address, const char *target);
void api_call_start(struct system *s, struct api_call *c, void (*done)(struct api_call *c),
                    void *data);
void api_call_end(struct api_call *c);
const char *const *api_call_groups(const char *user); /* ended by NULL */

#endif
