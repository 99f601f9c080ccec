/* Clients of the HTTP API. Each uses the real HTTP client over the virtual network, with one
 * connection to one master at a time.
 *
 *   config_map_clients.c  reads and writes, judged by checks/linearizability.c
 *   list_clients.c        lists, in pages and at old revisions
 *   watch_clients.c       watches that are resumed again and again
 *   ownership_clients.c   owners, finalizers, namespaces, pods, leases
 *   job_client.c          jobs with a time to live
 *   quota_clients.c       quotas, limit ranges, priority classes
 *   custom_clients.c      custom resources, server-side apply
 *   webhook_clients.c     objects that admission webhooks see
 *   workload_clients.c    Deployments and the other workloads, in a profile of their own
 *   admission_client.c    the rules of webhooks, in the profile `admission`
 *
 * What they see is compared with the committed log (checks/truth.c). */
#pragma once

#include "network/vnet.h"

#include "base/buf.h"
#include "net/http_client/http_client.h"
#include "proto/codec/mp.h"

struct api_client {
    struct sim *sim;
    char name[16];
    struct http_client *http; /* NULL: not connected yet */
    unsigned at;              /* position of the master that it is connected to */
    unsigned patience_ms;
};

/* http 0: there was no answer, so the outcome is unknown. `doc` is valid during the callback. */
struct api_answer {
    int http;
    struct mp doc;
    size_t bytes;
};

void api_client_init(struct api_client *client, struct sim *s, const char *name);
void api_client_reconnect(struct api_client *client); /* to a random master, perhaps the same one */
/* `type` is the content type of the body; NULL: no body. */
void api_client_call(struct api_client *client, const char *method, const char *target,
                     const char *type, const char *body,
                     void (*then)(void *arg, const struct api_answer *a), void *arg);
/* The same, with the target as a format; the request is logged. */
void api_client_request(struct api_client *client,
                        void (*then)(void *arg, const struct api_answer *a), void *arg,
                        const char *method, const char *type, const char *body, const char *format,
                        ...) __attribute__((format(printf, 7, 8)));
struct http_call *api_client_stream(struct api_client *client, const char *target,
                                    const struct http_call_events *events, void *arg);
void api_clients_wake(struct sim *s); /* call it after calls from outside the clients' loop */

uint64_t answer_revision(struct mp object);

struct api_clients {
    struct vloop loop;
    struct config_map_clients *keys;
    struct list_clients *lists;
    struct watch_clients *watches;
    struct ownership_clients *ownership_clients;
    struct quota_clients *quota_clients;       /* NULL: this seed has none */
    struct custom_clients *custom_clients;     /* NULL: this seed has none */
    struct webhook_clients *webhook_clients;   /* NULL: this seed has none */
    struct workload_clients *workload_clients; /* only in `workloads` and `admission` */
    struct admission_client *admission_client; /* only in the profile `admission` */
    size_t most_clients, most_watches;         /* expected connections, see checks/bounds.c */
    uint64_t calls, answers, lists_checked, watch_events, bookmarks, expired, pages;
};
void config_map_clients_start(struct sim *s);
void list_clients_start(struct sim *s);
void watch_clients_start(struct sim *s);
const char *watch_clients_behind(struct sim *s);
void ownership_clients_start(struct sim *s);
void job_client_start(struct sim *s);
void quota_clients_start(struct sim *s);
void custom_clients_start(struct sim *s);
void webhook_clients_start(struct sim *s);
void workload_clients_start(struct sim *s);
void admission_client_start(struct sim *s);
const char *admission_client_unfinished(struct sim *s);
const char *workload_clients_busy(struct sim *s);
const char *ownership_clients_busy(struct sim *s);
const char *quota_clients_busy(struct sim *s);
const char *custom_clients_busy(struct sim *s);
