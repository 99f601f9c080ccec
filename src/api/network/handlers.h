/* The handler of GET /logship/network, which gives nodes the data that they need to implement the cluster's network.
 *
 * The handler responds to the request, either immediately or later. */
#pragma once

struct request;

void serve_network(struct request *r);
