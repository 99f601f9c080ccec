/* Reads this machine's addresses, routes of all tables, gateways and name servers. */
#ifndef LOGSHIP_CLI_MACHINE_NETWORK_ITEMS_H
#define LOGSHIP_CLI_MACHINE_NETWORK_ITEMS_H

#include "base/error.h"
#include "cli/machine/range_conflict.h"

typedef void network_item_fn(void *ctx, const struct network_item *item);
/* Leaves out the routes that node agents have made. After an error, `visit` has seen a part of the facts. */
int network_items_each(network_item_fn *visit, void *ctx, struct error *err);

#endif
