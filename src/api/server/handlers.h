/* The handlers of the endpoints that describe this server itself: health, version, metrics and status.
 *
 * Each handler responds to the request, either immediately or later. */
#pragma once

struct request;

void health_live(struct request *r);
void health_ready(struct request *r);
void health_version(struct request *r);
void serve_metrics(struct request *r);
void serve_probe_metrics(struct request *r);
void logship_digest(struct request *r);
void logship_status(struct request *r);
