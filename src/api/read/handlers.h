/* The handlers of the get and list verbs, and of read-only resources and subresources.
 *
 * Each handler responds to the request, either immediately or later. */
#pragma once

struct request;

void serve_get(struct request *r);
void serve_list(struct request *r);
void serve_get_scale(struct request *r);
void serve_components(struct request *r); /* Serves componentstatuses. */
void serve_usage(struct request *r);      /* Serves the nodes and pods of metrics.k8s.io. */
