/* The instance behind api.h. Its parts belong to the folders that define them; everything runs on
 * the thread of the instance's loop. */
#ifndef LOGSHIP_API_SERVER_API_INTERNAL_H
#define LOGSHIP_API_SERVER_API_INTERNAL_H

#include "actors/system/gate.h"
#include "api/server/api_options.h"
#include "api/server/task_queue.h"

struct access_events;
struct auth;
struct authorizer;
struct caller_cache;
struct definitions;
struct equal_pods;
struct flows;
struct http_server;
struct network_feed;
struct openapi_cache;
struct request;
struct request_metrics;
struct snapshots;
struct watch_hub;

struct api {
    struct api_options options;
    struct http_server *server;
    struct auth *auth;
    struct authorizer *authorizer; /* NULL: every client may do everything */
    struct watch_hub *watches;
    struct network_feed *network; /* for nodes */
    struct definitions *definitions;
    struct api_services *api_services; /* NULL: no aggregated API is served */
    struct backends *backends;         /* their servers; NULL: none was called yet */
    struct list document_waits;        /* clients that wait for these (aggregation/documents.c) */
    struct converter *converter;       /* NULL: no conversion webhook is called */
    struct pod_policies *pod_policies;
    bool legacy_disabled;     /* read it with legacy_setting_is_enabled */
    uint64_t legacy_revision; /* of the object from which that was taken */
    struct snapshots *snapshots;
    struct openapi_cache *openapi;
    struct flows *flows;
    struct caller_cache *callers;
    struct equal_pods *equal_pods;
    struct request_metrics *metrics;
    struct access_events *access_events; /* NULL: nothing is recorded */
    unsigned char id[8];                 /* random: the ids of all requests begin with it */
    uint64_t requests;                   /* so far */
    struct task_queue tasks;
    uv_timer_t tick; /* once a second: deadlines, bookmarks, old snapshots */
    /* Records that webhooks or policies have refused to write this object (api/auth/access_events.h); or NULL. */
    void (*refused)(struct request *r, struct str name, struct mp by);
    void (*serve)(struct request *r); /* calls the request's handler, once it has its seat */
    const struct plain_path *plain_paths;
    struct list past_instances; /* one for each earlier moment that clients read (past/past.h) */
    /* In such an instance: the one that listens; the revision; the number of the replayed state, whose gate
     * may only be used by readers; these, and when it had the last one. */
    struct api *live;
    uint64_t revision, state;
    struct list past_link;
    unsigned readers;
    uint64_t read_ms;
    bool draining, stopping;
    unsigned parts_running; /* of those that api_stop waits for */
    void (*stopped)(void *arg);
    void *stopped_arg;
};

/* The version of Kubernetes that this instance names to clients, with our own. */
struct api_version {
    const char *minor, *git; /* "36", "v1.36.0+logship.0.1.0" */
};
struct api_version api_version(const struct api *a);

#endif
