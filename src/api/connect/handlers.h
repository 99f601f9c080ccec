/* The handlers for subresources whose responses come from a pod or its node.
 *
 * Each handler sends the response, either immediately or later. */
#pragma once

struct request;

void serve_source_log(struct request *r);
void serve_log(struct request *r); /* Serves GET pods/NAME/log. */
/* Serves exec, attach and portforward for pods, and proxy for pods, services and nodes. */
void serve_connect(struct request *r);
