/* The writing verbs, and subresources that are written.
 *
 * Each handler answers the request, now or later. */
#ifndef LOGSHIP_API_WRITE_HANDLERS_H
#define LOGSHIP_API_WRITE_HANDLERS_H

struct request;

void serve_create(struct request *r);
void serve_update(struct request *r);
void serve_patch(struct request *r);
void serve_delete(struct request *r);
void serve_delete_collection(struct request *r);
void serve_bind(struct request *r);  /* POST pods/x/binding, POST bindings */
void serve_evict(struct request *r); /* POST pods/x/eviction */

#endif
