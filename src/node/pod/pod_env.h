/* Builds a container's environment variables from its pod's spec. They come from ConfigMaps, Secrets, literal values,
 * the downward API and the addresses of Services. This file also expands $(NAME) in values and in the command line. The
 * container runtime adds the variables that the image sets. This code does no I/O. */
#pragma once

#include "node/pod/pod_field.h"

struct pod_env {
    char **items; /* Each item has the form "NAME=value". */
    size_t count;
    /* The message for an Event with the reason InvalidEnvironmentVariableNames, or NULL if there is no warning. */
    char *warning;
};
/* Builds the environment of `container`, an element of the pod's spec. Returns E_NOTFOUND if a ConfigMap, Secret, key
 * or container is missing, E_BUSY if the Services have not been read yet, and E_INVALID if a value or reference is
 * invalid. The error messages match the kubelet's. */
int pod_env_make(const struct pod_context *p, struct mp container, struct pod_env *out,
                 struct error *err);
void pod_env_free(struct pod_env *env);
/* Returns the value of a variable, or NULL if it is not set. */
const char *pod_env_get(const struct pod_env *env, struct str name);
/* Appends `text` to `out`, replacing $(NAME) with the variable's value and $$ with $. An unknown $(NAME) is left
 * unchanged. */
void pod_env_expand(const struct pod_env *env, struct str text, struct buf *out);
