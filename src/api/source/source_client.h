/* The access of a recording's API instance to its source, which is the recorded cluster. A client belongs to the
 * instance's thread, and lives as long as the process. */
#pragma once

#include "base/error.h"
#include "base/list.h"
#include "base/str.h"

#include <stdint.h>

struct http_client;
struct uv_loop_s;

/* The texts are valid until the next login. */
struct source_login {
    void *session;
    const char *prefix; /* The prefix of all paths. */
    struct str headers; /* The header lines with the recorder's credentials. */
};

/* The recorder implements this interface, because the API does not read kubeconfigs. */
struct api_source {
    bool is_shared; /* The source authenticates and authorizes the recording's clients. */
    /* Loads or renews the credentials. It runs on the thread pool, because it may start a credential plugin. */
    int (*log_in)(const struct api_source *s, struct source_login *login, struct error *err);
    struct http_client *(*connect)(const struct source_login *login, struct uv_loop_s *loop);
};

struct source_client;
struct source_client *source_client_new(const struct api_source *source, struct uv_loop_s *loop);
void source_client_tick(struct source_client *c); /* `c` may be NULL. */

struct source_call {
    struct list link;
    unsigned logins; /* The number of successful logins when `ready` was last called. */
    /* Receives either the credentials, which it must not keep, or NULL and the reason. */
    void (*ready)(struct source_call *call, const struct source_login *login, const char *failure);
};
/* Calls call->ready, either now or after a login. */
void source_client_prepare(struct source_client *c, struct source_call *call);
/* Returns a new HTTP client. Only a `ready` callback that has received credentials may call this. */
struct http_client *source_client_connect(struct source_client *c);
/* Reports the HTTP status of a call. Returns whether the call should be prepared again, with new credentials. */
bool source_client_should_repeat(struct source_client *c, const struct source_call *call,
                                 int status);
