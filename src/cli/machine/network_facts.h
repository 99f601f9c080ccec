/* Reads this machine's addresses, routes of all tables, gateways and name servers. */
#ifndef LOGSHIP_CLI_MACHINE_NETWORK_FACTS_H
#define LOGSHIP_CLI_MACHINE_NETWORK_FACTS_H

#include "base/error.h"
#include "cli/machine/range_conflict.h"

typedef void network_fact_fn(void *ctx, const struct network_fact *fact);
/* Leaves out the routes that node agents have made. After an error, `visit` has seen a part of the facts. */
int network_facts_each(network_fact_fn *visit, void *ctx, struct error *err);

#endif
