/* Moves clients off Service endpoints that have been removed. New TCP connections consult the maps anyway, but two
 * kinds of clients would stay on the old endpoint: UDP clients that keep sending from the same port, and clients with
 * session affinity. The functions block briefly. */
#pragma once

#include "node/network/netfilter/nft.h"
#include "node/network/services/frontends.h"

int stale_udp_forget(const struct frontends *f, struct error *err);
int stale_affinity_forget(const struct frontends *f, struct nft *n, const char *table,
                          struct error *err);
/* Copies the valid session affinity entries of the table `from` into `to`, the changes for the table that replaces
 * it. */
int stale_affinity_copy(const struct frontends *f, struct nft *n, const char *from,
                        struct nft_changes *to, struct error *err);
