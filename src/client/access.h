/* Finds a cluster and its credentials in the same way as kubectl. It supports $KUBECONFIG with several files, options
 * such as --context and --server, client certificates, tokens and exec credential plugins. Inside a pod, it can also
 * use the pod's service account. */
#pragma once

#include "client/kubeconfig.h"
#include "terminal/options.h"

/* How HTTPS_PROXY applies. The kubeconfig's proxy-url always takes precedence. */
enum access_proxy {
    ACCESS_PROXY_PREFERRED, /* The session connects directly if the proxy fails. */
    ACCESS_PROXY_REQUIRED, /* The cluster may be outside the local network, so a failure of the proxy is an error. */
    ACCESS_PROXY_IGNORED, /* The server is on this machine. */
};

/* The command-line options that select a cluster and a user. An option that was not given is NULL. */
struct access_options {
    const char *kubeconfig, *context, *cluster, *server, *token, *ca, *cert, *key, *tls_server_name,
        *as, *user;
    /* If this is set, it takes the place of $KUBECONFIG. */
    const char *file_list;
    struct option_list as_groups;
    bool insecure;
    /* `server` is another master of the kubeconfig's cluster, so its proxy-url applies. */
    bool keeps_proxy_url;
    bool no_failover; /* The session does not use the other masters of the kubeconfig. */
    /* Writes fail over even from a context that the user has named. They normally do not, because a context with the
     * same CA may be a restored copy of the cluster. */
    bool writes_to_any_master;
    enum access_proxy proxy;
};

/* Appends the rows of these options with options_append. */
void access_append_options(struct access_options *a, struct buf *rows);
/* Selects the kubeconfig of the local cluster in `dir`, unless `dir` is NULL. */
MUST_CHECK int access_use_local_cluster(struct access_options *o, const char *dir,
                                        struct error *err);
/* Loads the kubeconfig files that kubectl would use, and adds their number to *count. */
MUST_CHECK int access_add_files(const struct access_options *o, struct kubeconfig *files,
                                unsigned *count, struct error *err);
/* Loads the kubeconfig files into `files`, and selects the cluster and the credentials. *out points into `files`, which
 * must outlive it. */
MUST_CHECK int access_find(const struct access_options *o, struct kubeconfig *files,
                           struct kube_access *out, struct error *err);
/* Returns the name of the next context, starting at index *at, that points to another master of the same cluster as
 * `found`, the result of access_find. Such a context has a different server but the same CA. Advances *at, and returns
 * NULL if there are no more. */
const char *access_other_master(struct kubeconfig *files, const struct kube_access *found,
                                size_t *at);
