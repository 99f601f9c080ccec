/* The way of a request: authentication, flow control, and the handler that answers it. */
#ifndef LOGSHIP_API_DISPATCH_H
#define LOGSHIP_API_DISPATCH_H

struct api;
struct http_exchange;
struct request;

/* Callbacks of the HTTP server; ctx is the struct api. */
/* Decides from the head whether the body is worth reading: 0, or the status to refuse it with. */
int dispatch_admit(void *ctx, struct http_exchange *x);
void dispatch_request(void *ctx, struct http_exchange *x);

/* Calls the handler; the request has a user, a route and a seat. */
void dispatch_serve(struct request *r);

#endif
