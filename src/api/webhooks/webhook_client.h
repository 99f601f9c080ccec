/* The servers that webhooks name (clientConfig: a URL, or a Service of the cluster), with connections that are
 * kept. One thread. */
#ifndef LOGSHIP_API_WEBHOOKS_WEBHOOK_CLIENT_H
#define LOGSHIP_API_WEBHOOKS_WEBHOOK_CLIENT_H

#include "base/buf.h"
#include "base/list.h"
#include "base/map.h"
#include "net/http_client/http_client.h"
#include "proto/codec/mp.h"

struct service_dialer;
struct uv_timer_s;
struct webhook_failures;

struct webhook_clients {
    struct uv_loop_s *loop;
    struct service_dialer *dialer;     /* to Services; NULL: there is no way */
    struct webhook_failures *failures; /* where callers note outcomes, or NULL */
    struct map by_key;
};
void webhook_clients_close(struct webhook_clients *all); /* after the last call is done */

struct webhook_client;
/* The server of this clientConfig. It lives as long as it is used now and then. NULL: E_INVALID. */
struct webhook_client *webhook_client_get(struct webhook_clients *all, struct mp client_config,
                                          struct error *err);

/* One call. It is over before `done` is called, which may free it. */
struct webhook_request {
    struct webhook_client *webhook_client;
    void (*done)(struct webhook_request *c,
                 const struct error *err); /* err->code 0: `answer` is whole */
    char *url;                             /* for error texts */
    char *target;
    struct buf question, answer;
    int status;
    uint64_t deadline_ms;
    bool is_probe; /* it sends "OPTIONS *", which HTTP servers answer without their handlers */
    bool repeated;
    struct list link;           /* among those that wait for a connection */
    struct uv_timer_s *timer;   /* ends the wait, and then the call */
    struct http_client *client; /* NULL: it waits */
    struct http_call *http;
};
/* Posts JSON; `done` always comes later. timeout_ms is for the whole call, from the wait for a
 * connection to the last byte of the answer; after it the call ends with E_TIMEOUT. */
void webhook_client_post(struct webhook_clients *all, struct webhook_client *to,
                         struct webhook_request *c, struct str json, unsigned timeout_ms);
void webhook_request_free(struct webhook_request *c);

#endif
