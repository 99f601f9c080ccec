/* What an instance of the API server is started with; see api.h. */
#ifndef LOGSHIP_API_SERVER_API_OPTIONS_H
#define LOGSHIP_API_SERVER_API_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>

struct audit_trail;
struct derived_ca;
struct flow_limits;
struct gate;
struct inbox;
struct jwt_key;
struct request;
struct request_metrics;
struct seal_keys;
struct tls_config;
struct uv_loop_s;
struct webhook_failures;

/* Runs on the loop's thread and answers the request, now or later. */
typedef void request_handler(struct request *r);

/* What only a master can answer (api/plain_paths.c). It is asked as soon as the client has the right
 * to the path, without flow control. */
enum master_handler {
    MASTER_LOG = 1,
    MASTER_BACKUP,
    MASTER_HEAD,
    MASTER_MASTERS,
    MASTER_TIMELINE,
    MASTER_ERASE,
    MASTER_CAPSULE,
    MASTER_QUESTION,
    MASTER_KEYS,
    MASTER_JOIN,
    MASTER_JOIN_TOKENS,
    MASTER_HANDLERS
};

/* What the pointers refer to must live until api_free. */
struct api_options {
    struct uv_loop_s *loop;
    struct inbox *home; /* of this thread, for what the gate sends back */
    struct gate *gate;
    struct tls_config *tls; /* NULL: plain HTTP, every client is system:admin (replay, tests) */
    const char *address;    /* host:port; port 0: any free one */
    bool reuse_port;
    bool open_access;  /* every authenticated client may do everything: no roles */
    bool version_1_20; /* clients are told that this is Kubernetes 1.20 */
    unsigned audit;    /* what is recorded beside changes (api/auth/access_events.h) */
    struct audit_trail *audit_trail;      /* of all instances, for Kubernetes' audit log; or NULL */
    const char *tokens_file;              /* CSV: token,user,uid,"group1,group2"; NULL: none */
    const char *cluster;                  /* the cluster's id */
    const char *master;                   /* this master's name */
    const struct seal_keys *seal_key;     /* for Secrets; NULL: they stay sealed */
    const struct jwt_key *account_key;    /* signs service accounts' tokens; NULL: there are none */
    struct tls_config *node_tls;          /* for calls to nodes; NULL: logs are not served */
    const struct derived_ca *front_proxy; /* for aggregated APIs; NULL: they are not served */
    const struct flow_limits *flow;       /* one for each class (flow.h); NULL: the default */
    struct request_metrics *metrics;      /* of all instances of a master; NULL: its own */
    struct webhook_failures *webhook_failures;         /* of all instances of a master; or NULL */
    request_handler *master_handlers[MASTER_HANDLERS]; /* NULL: there is none */
    void *master_ctx;                                  /* for these */
};

#endif
