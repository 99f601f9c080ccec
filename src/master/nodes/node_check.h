/* Validates the documents that a node agent reports, just as the API validates a client's write, and converts them to
 * the stored form. This ensures that every client can read what is stored. This code does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/object/doc.h"

/* These functions check the body and the status of the agent's own Node, the status of a pod, and an Event. Each takes
 * a msgpack document, which may be empty, and returns a new reference in *out. If the document is invalid, they return
 * E_INVALID, and the error text names the first invalid field. node_check_body returns E_DENIED if a node may not
 * create such a Node. */
int node_check_body(struct str name, struct str body, struct doc **out, struct error *err);
int node_check_status(struct str name, struct str status, struct doc **out, struct error *err);
int node_check_pod_status(struct str status, struct doc **out, struct error *err);
int node_check_event(struct str ns, struct str name, struct str body, struct doc **out,
                     struct error *err);
