/* Queries the state of a local cluster, by sending GET /logship/status to the first master that responds. */
#pragma once

#include "client/session.h"
#include "setup/local/cluster_dir.h"

/* A client that authenticates as the administrator and keeps its connection to each master that it has queried. The
 * caller sets `dir` and zeroes the other fields. */
struct cluster_client {
    const struct cluster_dir *dir;
    struct session *masters[CLUSTER_MASTERS_MAX];
};
void cluster_client_free(struct cluster_client *c);
#define cluster_client_auto __attribute__((cleanup(cluster_client_free)))

struct cluster_status {
    char leader[64];
    unsigned long long term, revision;
    bool ready; /* Whether a quorum responds and the cluster's initial objects exist. */
    /* The masters' versions if they differ, as in "m1: 0.1.0 (commit ...), m2: ...", and otherwise "". */
    char builds[512];
    bool has_backlog;    /* The master has committed entries that it has not applied yet. */
    char problems[2048]; /* The health problems, each after a line break. */
};
int cluster_status_get(struct cluster_client *c, struct cluster_status *out);
/* Returns whether the master in slot K responds at all, with any HTTP status. */
bool cluster_master_responds(struct cluster_client *c, unsigned k);
/* Returns whether the master in slot K responds and has compared its keys with those of the other masters. Until it
 * has, it rejects requests. */
bool cluster_master_has_started(struct cluster_client *c, unsigned k);
/* Returns whether the master in slot K responds, has caught up, and is a voting member. */
bool cluster_master_votes(struct cluster_client *c, unsigned k);
/* Fetches the document at this path and appends it to `packed` as msgpack. Returns E_TIMEOUT if no master sends it. */
MUST_CHECK int cluster_get(struct cluster_client *c, const char *path, struct buf *packed);
/* Returns the TLS configuration with the administrator's certificate, or NULL on failure. It is loaded once per
 * process. */
struct tls_config *cluster_admin_tls(const struct cluster_dir *d, struct error *err);
/* Returns the options for an administrator's session, whichever user the cluster's kubeconfig selects. */
struct access_options cluster_admin_access(const struct cluster_dir *d);
