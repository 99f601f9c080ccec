/* Generates the environment variables that give containers the addresses of Services: NAME_SERVICE_HOST,
 * NAME_SERVICE_PORT and the variables that are compatible with Docker links. It does no I/O. */
#pragma once

#include "node/pod/pod_field.h"

struct record_list;

/* Adds a Service to `out`, reduced to the fields that its variables depend on. */
void pod_services_add(struct mp service, struct record_list *out);

/* Calls `add` for each Service variable of the pod. This covers the Services in its namespace unless enableServiceLinks
 * is false, and always default/kubernetes. If a name occurs twice, the later value wins. */
void pod_services_each(const struct pod_context *p,
                       void (*add)(void *arg, struct str name, struct str value), void *arg);
