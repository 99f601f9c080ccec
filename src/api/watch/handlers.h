/* The handler of the watch verb.
 *
 * The handler responds to the request, either immediately or later. */
#ifndef LOGSHIP_API_WATCH_HANDLERS_H
#define LOGSHIP_API_WATCH_HANDLERS_H

struct request;

void serve_watch(struct request *r);

#endif
