/* Asks where a master or node is alive, before a command removes or moves it in the name of this machine. The machine's
 * files prove nothing, because a clone has them too. The functions block. */
#pragma once

#include "client/session.h"
#include "setup/machine/checks/network_probe.h"
#include "setup/machine/machine.h"

enum presence {
    PRESENCE_UNKNOWN, /* Nobody has given an answer that can be trusted. */
    PRESENCE_HERE,
    PRESENCE_DOWN,
    PRESENCE_DOWN_ELSEWHERE, /* It is down, but another machine has its address. */
    PRESENCE_ELSEWHERE,
};

/* Asks the machine's master itself, and the masters at those of the probed API addresses that have no failure. Stores
 * the address that the cluster has for the master in *address. */
enum presence presence_of_master(const struct machine *m, struct tls_config *tls,
                                 const struct port_probe *apis, size_t count, const char **address);

/* Returns whether this machine's agent runs, and is the one that the Node describes. */
bool presence_node_runs_here(const struct machine *m, struct mp node);
/* Watches for a heartbeat of the Node, which takes up to a quarter of the cluster's grace period for nodes. This
 * machine's agent must be stopped. For PRESENCE_UNKNOWN and PRESENCE_ELSEWHERE, `why` has the reason. */
enum presence presence_of_node(const struct machine *m, struct session *s, struct mp node,
                               struct error *why);
