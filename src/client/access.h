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
    struct option_list as_groups;
    bool insecure;
    bool
        keeps_proxy_url; /* `server` is another master of the kubeconfig's cluster, so its proxy-url applies. */
    bool no_failover; /* The session does not use the other masters of the kubeconfig. */
    enum access_proxy proxy;
};

/* Appends the rows of these options with options_append. */
void access_append_options(struct access_options *a, struct buf *rows);
/* OBSOLETE */
#define ACCESS_OPTIONS(a)                                                                          \
    {.name = "kubeconfig",                                                                         \
     OPTION_IN((a).kubeconfig),                                                                    \
     .help = "FILE  path to the kubeconfig file (default: $KUBECONFIG, then ~/.kube/config)"},     \
        {.name = "context", OPTION_IN((a).context), .help = "NAME  kubeconfig context to use"},    \
        {.name = "cluster", OPTION_IN((a).cluster), .help = "NAME  kubeconfig cluster to use"},    \
        {.name = "server",                                                                         \
         OPTION_IN((a).server),                                                                    \
         .help = "URL  master to connect to, such as https://192.0.2.1:6443"},                     \
        {.name = "s", OPTION_IN((a).server), .help = "URL  same as --server"},                     \
        {.name = "token",                                                                          \
         OPTION_IN((a).token),                                                                     \
         .help = "TOKEN  bearer token to use instead of the kubeconfig user's"},                   \
        {.name = "certificate-authority",                                                          \
         OPTION_IN((a).ca),                                                                        \
         .help = "FILE  CA certificate for verifying the master's certificate"},                   \
        {.name = "client-certificate",                                                             \
         OPTION_IN((a).cert),                                                                      \
         .help = "FILE  client certificate to use instead of the kubeconfig user's"},              \
        {.name = "client-key",                                                                     \
         OPTION_IN((a).key),                                                                       \
         .help = "FILE  private key of the client certificate"},                                   \
        {.name = "tls-server-name",                                                                \
         OPTION_IN((a).tls_server_name),                                                           \
         .help =                                                                                   \
             "NAME  name to expect in the master's certificate (default: the host of --server)"},  \
        {.name = "insecure-skip-tls-verify",                                                       \
         OPTION_IN((a).insecure),                                                                  \
         .help = "do not verify the master's certificate"},                                        \
        {.name = "as", OPTION_IN((a).as), .help = "USER  user to impersonate"},                    \
    {                                                                                              \
        .name = "as-group", OPTION_IN((a).as_groups),                                              \
        .help = "GROUP  group to impersonate, together with --as; may be repeated"                 \
    }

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
