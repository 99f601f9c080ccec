/* The handler of GET /logship/network, which gives nodes the data that they need to implement the cluster's network.
 *
 * The handler responds to the request, either immediately or later. */
#ifndef LOGSHIP_API_NETWORK_HANDLERS_H
#define LOGSHIP_API_NETWORK_HANDLERS_H

struct request;

void serve_network(struct request *r);

#endif
