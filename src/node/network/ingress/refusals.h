/* The Ingresses, Gateways and HTTPRoutes that are left out because HAProxy refuses a configuration with
 * them. An object is tried again as soon as it changes. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_REFUSALS_H
#define LOGSHIP_NODE_NETWORK_INGRESS_REFUSALS_H

#include "node/network/ingress/haproxy.h"

/* Adds the objects to `refusals` (see routes_new_without) without which HAProxy accepts the view's routes. If
 * it refuses only a combination of objects, the youngest of them is left out. Fails if no object is to
 * blame. Blocking: it runs HAProxy some twenty times for one bad object among a thousand. */
int refusals_search(struct map *refusals, struct haproxy *proxy, struct view *v, struct error *err);
void refusals_clear(struct map *refusals);

#endif
