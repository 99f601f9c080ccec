/* Creates a kubeconfig for another person, and can give that person a role. */
#pragma once

#include "client/session.h"

/* The options of `logship kubeconfig`. Each text except `user` may be NULL. */
struct user_kubeconfig {
    const struct access_options *access; /* The session was opened with these options. */
    const char *user, *role, *ns, *address, *out, *issuer, *client_id, *client_secret;
    struct option_list groups, scopes;
    struct option_duration ttl;
};

/* Writes the kubeconfig to w->out or to stdout, and prints a summary on stderr. */
MUST_CHECK int user_kubeconfig_create(const struct user_kubeconfig *w, struct session *s,
                                      struct error *err);
