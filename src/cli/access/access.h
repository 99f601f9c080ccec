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
    {"kubeconfig", OPTION_TEXT, &(a).kubeconfig,                                                   \
     "FILE  how to reach the cluster (default: $KUBECONFIG, then ~/.kube/config)", false},         \
        {"context", OPTION_TEXT, &(a).context, "NAME  this context of the kubeconfig", false},     \
        {"cluster", OPTION_TEXT, &(a).cluster, "NAME  this cluster of the kubeconfig", false},     \
        {"server", OPTION_TEXT, &(a).server,                                                       \
         "URL  ask this master, such as https://192.0.2.1:6443", false},                           \
        {"s", OPTION_TEXT, &(a).server, "URL  the same as --server", false},                       \
        {"token", OPTION_TEXT, &(a).token, "TOKEN  bearer token instead of the user's", false},    \
        {"certificate-authority", OPTION_TEXT, &(a).ca,                                            \
         "FILE  certificate of the authority that the master's is checked with", false},           \
        {"client-certificate", OPTION_TEXT, &(a).cert, "FILE  certificate instead of the user's",  \
         false},                                                                                   \
        {"client-key", OPTION_TEXT, &(a).key, "FILE  its private key", false},                     \
        {"tls-server-name", OPTION_TEXT, &(a).tls_server_name,                                     \
         "NAME  name in the master's certificate, if not that of --server", false},                \
        {"insecure-skip-tls-verify", OPTION_FLAG, &(a).insecure,                                   \
         "do not check the master's certificate", false},                                          \
        {"as", OPTION_TEXT, &(a).as, "USER  act as this user", false},                             \
    {                                                                                              \
        "as-group", OPTION_LIST, &(a).as_groups,                                                   \
            "GROUP  and as a member of this group; may be repeated", false                         \
    }

/* Finds the cluster and the credentials. *out belongs to `files`. */
int access_find(const struct access_options *o, struct kubeconfig *files, struct kube_access *out,
                struct error *err);
/* After access_find: the next context from *at on that leads to another master of the same cluster, which the same
 * authority vouches for; NULL: there are no more. */
const char *access_other_master(struct kubeconfig *files, const struct kube_access *found,
                                size_t *at);

#endif
