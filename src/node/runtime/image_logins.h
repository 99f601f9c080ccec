/* Reads registry credentials from a pod's imagePullSecrets, and matches them against an image by the kubelet's rules.
 * It does no I/O. */
#pragma once

#include "node/pod/pod_env.h"

struct image_login {
    char *place; /* The registry with an optional path, such as "registry.example:5000/team". */
    char *username, *password;
};
struct image_logins {
    /* The credentials to try, with the most specific `place` first. */
    struct image_login *items;
    size_t count, cap;
};
/* Finds the credentials for the image with the full name `full` (see image_name.h). Missing or malformed Secrets are
 * skipped, because the image may be public. */
void image_logins_find(const struct pod_context *pod, const char *full, struct image_logins *out);
void image_logins_free(struct image_logins *l);
