/* The paths of /logship that only a master can answer (api/plain_paths.c), a file for each. Handlers run on
 * the thread of an edge. */
#ifndef LOGSHIP_MASTER_ENDPOINTS_ENDPOINTS_H
#define LOGSHIP_MASTER_ENDPOINTS_ENDPOINTS_H

#include "api/plain_paths.h"
#include "api/server/request.h"

struct viewer;

/* What they work with; one for each edge. */
struct endpoints {
    struct core *core;
    struct store *store;
    struct past_thread *past;
    uv_loop_t *loop;
    struct inbox *home;
    struct gate *gate;          /* the core's, and its clock */
    struct keyring *keyring;    /* for master/keys and master/join, which have handlers, too */
    struct rate_limit *joining; /* how many machines may ask to join */
};
/* Lets an instance of the API use them. `e` has to stay. */
void endpoints_attach(struct endpoints *e, struct api_options *options);

static inline const struct endpoints *endpoints_of(const struct request *r)
{
    return r->api->options.master_ctx;
}

request_handler backup_endpoint_serve, erase_endpoint_serve, head_endpoint_serve,
    log_endpoint_serve, masters_endpoint_serve, past_endpoint_serve, timeline_endpoint_serve;
request_handler capsule_endpoint_serve;
/* /logship/log without an API around it. Takes over the viewer. */
void log_endpoint_stream(const struct endpoints *e, struct http_exchange *x, struct viewer *viewer);

/* A parameter that is not known is refused, since its answer would be taken for what was asked; those that
 * clients add to every request are ignored. `known`: the names, each between spaces. False: answered, with 400. */
bool params_are_known(struct http_exchange *x, const char *known);
/* A copy of the text; NULL: it is absent. */
char *params_text(struct http_exchange *x, const char *name);

#endif
