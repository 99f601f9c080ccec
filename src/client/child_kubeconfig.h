/* Gives another program the cluster and the credentials of a session, in a kubeconfig that exists only in memory. */
#pragma once

#include "client/session.h"

struct child_kubeconfig {
    const char *name;   /* The name of its context, cluster and user. */
    const char *prefix; /* A path that follows the server's URL, or NULL. */
    const char *ns;     /* The context's namespace, or NULL for that of the session. */
    /* child_kubeconfig_open sets these fields. The path is valid until the caller closes the descriptor. */
    int fd;
    char path[48];
};
MUST_CHECK int child_kubeconfig_open(struct child_kubeconfig *k, const struct session *s,
                                     struct error *err);
