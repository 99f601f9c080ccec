/* Access to a cluster with nothing but a kubeconfig, as kubectl has it: $KUBECONFIG with several
 * files, --context, --server and the like; certificates, tokens, and programs that make credentials
 * ("exec"). Within a pod also its service account. */
#ifndef LOGSHIP_CLI_ACCESS_ACCESS_H
#define LOGSHIP_CLI_ACCESS_ACCESS_H

#include "cli/access/kubeconfig.h"
#include "cli/options/options.h"

struct access_options { /* NULL: not given */
    const char *kubeconfig, *context, *cluster, *server, *token, *ca, *cert, *key, *tls_server_name,
        *as, *user;
    struct option_list as_groups;
    bool insecure;
};

/* Rows for OPTIONS_PARSE; `a` is a struct access_options. */
#define ACCESS_OPTIONS(a)                                                                          \
    {.name = "kubeconfig",                                                                         \
     OPTION_IN((a).kubeconfig),                                                                    \
     .help = "FILE  how to reach the cluster (default: $KUBECONFIG, then ~/.kube/config)"},        \
        {.name = "context",                                                                        \
         OPTION_IN((a).context),                                                                   \
         .help = "NAME  this context of the kubeconfig"},                                          \
        {.name = "cluster",                                                                        \
         OPTION_IN((a).cluster),                                                                   \
         .help = "NAME  this cluster of the kubeconfig"},                                          \
        {.name = "server",                                                                         \
         OPTION_IN((a).server),                                                                    \
         .help = "URL  ask this master, such as https://192.0.2.1:6443"},                          \
        {.name = "s", OPTION_IN((a).server), .help = "URL  the same as --server"},                 \
        {.name = "token",                                                                          \
         OPTION_IN((a).token),                                                                     \
         .help = "TOKEN  bearer token instead of the user's"},                                     \
        {.name = "certificate-authority",                                                          \
         OPTION_IN((a).ca),                                                                        \
         .help = "FILE  certificate of the authority that the master's is checked with"},          \
        {.name = "client-certificate",                                                             \
         OPTION_IN((a).cert),                                                                      \
         .help = "FILE  certificate instead of the user's"},                                       \
        {.name = "client-key", OPTION_IN((a).key), .help = "FILE  its private key"},               \
        {.name = "tls-server-name",                                                                \
         OPTION_IN((a).tls_server_name),                                                           \
         .help = "NAME  name in the master's certificate, if not that of --server"},               \
        {.name = "insecure-skip-tls-verify",                                                       \
         OPTION_IN((a).insecure),                                                                  \
         .help = "do not check the master's certificate"},                                         \
        {.name = "as", OPTION_IN((a).as), .help = "USER  act as this user"},                       \
    {                                                                                              \
        .name = "as-group", OPTION_IN((a).as_groups),                                              \
        .help = "GROUP  and as a member of this group; may be repeated"                            \
    }

/* Finds the cluster and the credentials. *out belongs to `files`. */
int access_find(const struct access_options *o, struct kubeconfig *files, struct kube_access *out,
                struct error *err);
/* After access_find: the next context from *at on that leads to another master of the same cluster, which the same
 * authority vouches for; NULL: there are no more. */
const char *access_other_master(struct kubeconfig *files, const struct kube_access *found,
                                size_t *at);

#endif
