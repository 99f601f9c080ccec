/* GET /logship/overview: nodes, workloads, Services and pods in a few bytes each, for the page that shows the
 * cluster (ui/). Parameters: after, a revision that the client has; the answer is short if nothing changed
 * since. fresh=true: with a leader's word that this is the newest state, else 503. The handler answers the
 * request, now or later. */
#ifndef LOGSHIP_API_OVERVIEW_HANDLERS_H
#define LOGSHIP_API_OVERVIEW_HANDLERS_H

struct request;

void serve_overview(struct request *r);

#endif
