/* Reads this machine's addresses, gateways, name servers, and the routes of all routing tables. */
#pragma once

#include "base/error.h"
#include "setup/machine/range_conflict.h"

typedef void network_item_fn(void *ctx, const struct network_item *item);
/* Calls `visit` for each address, gateway, name server and route, except for the routes that node agents have created.
 * After an error, `visit` has seen only some of the items. */
int network_items_each(network_item_fn *visit, void *ctx, struct error *err);
