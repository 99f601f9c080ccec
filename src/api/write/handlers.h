/* The handlers of the write verbs, and of the subresources that are only written.
 *
 * Each handler responds to the request, either immediately or later. */
#pragma once

struct request;

void serve_create(struct request *r);
void serve_update(struct request *r);
void serve_patch(struct request *r);
void serve_delete(struct request *r);
void serve_delete_collection(struct request *r);
void serve_bind(struct request *r);  /* Serves POST pods/NAME/binding and POST bindings. */
void serve_evict(struct request *r); /* Serves POST pods/NAME/eviction. */
