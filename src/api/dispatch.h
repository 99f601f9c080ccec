/* Takes each HTTP request through authentication and flow control to the handler that serves it. */
#pragma once

struct api;
struct http_exchange;
struct request;

/* Decides from the request's headers whether its body should be read. Returns 0 if so, or the HTTP status code with
 * which to reject the request. This function and the next two are callbacks of the HTTP server, and their `ctx` is
 * the struct api. */
int dispatch_admit(void *ctx, struct http_exchange *x);
/* Returns whether the request is for a proxy, which streams a body of any size to a pod or node. */
bool dispatch_takes_upload(void *ctx, struct http_exchange *x);
void dispatch_request(void *ctx, struct http_exchange *x);

/* Calls the request's handler. The request must already have a user, a route and a flow control seat. */
void dispatch_serve(struct request *r);
