/* The state of a local cluster: GET /logship/status from the first master that answers. */
#ifndef LOGSHIP_CLI_CLUSTER_CLUSTER_STATUS_H
#define LOGSHIP_CLI_CLUSTER_CLUSTER_STATUS_H

#include "base/buf.h"
#include "cli/cluster/cluster_dir.h"

struct http_fetcher;
struct tls_config;

/* Keeps the administrator's connection to each master that it has asked. The caller sets `dir` and zeroes the rest. */
struct cluster_client {
    const struct cluster_dir *dir;
    struct http_fetcher *masters[CLUSTER_MASTERS_MAX];
};
void cluster_client_free(struct cluster_client *c);
#define cluster_client_auto __attribute__((cleanup(cluster_client_free)))

struct cluster_status {
    char leader[64];
    unsigned long long term, revision;
    bool ready;       /* a quorum answers, and the first objects exist */
    char builds[512]; /* "m1: 0.1.0 (commit ...), m2: ..." when they differ, else "" */
};
int cluster_status_get(struct cluster_client *c, struct cluster_status *out);
/* Does the k-th master answer, whatever it says? */
bool cluster_master_answers(struct cluster_client *c, unsigned k);
/* And has it compared its keys with the others? Until then it refuses requests. */
bool cluster_master_has_started(struct cluster_client *c, unsigned k);
/* Appends the NodeList that is at this path of the API. E_TIMEOUT: no master answers. */
int cluster_nodes_list(struct cluster_client *c, const char *path, struct buf *packed);
/* The TLS configuration with the administrator's certificate, made once. */
struct tls_config *cluster_admin_tls(const struct cluster_dir *d, struct error *err);

#endif
