/* The handler of GET /logship/overview, which returns nodes, workloads, Services and pods in a few bytes each for the
 * web UI (ui/).
 *
 * The parameter `after` names a revision that the client already has; the response is short if nothing has changed
 * since. With `fresh=true`, a leader must confirm that the state is current, and the request fails with 503 if none
 * does. The handler responds either immediately or later. */
#pragma once

struct request;

void serve_overview(struct request *r);
