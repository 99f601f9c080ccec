/* Finds the Ingresses, Gateways and HTTPRoutes that must be left out because HAProxy rejects a configuration that
 * contains them. An object is retried as soon as it changes. */
#pragma once

#include "node/network/ingress/haproxy.h"

/* Finds the objects that must be left out for HAProxy to accept the view's routes, and adds them to `refusals` (see
 * routes_new_without). If only a combination of objects is rejected, the newest of them is left out. Fails if no object
 * is at fault. The call blocks, and runs HAProxy about twenty times to find one bad object among a thousand. */
int refusals_search(struct map *refusals, struct haproxy *proxy, struct view *v, struct error *err);
void refusals_clear(struct map *refusals);
