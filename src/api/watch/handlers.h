/* The handler of the watch verb.
 *
 * The handler responds to the request, either immediately or later. */
#pragma once

struct request;

void serve_watch(struct request *r);
