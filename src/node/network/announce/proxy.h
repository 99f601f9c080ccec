/* Configures proxy ARP or proxy NDP for one address. The kernel needs a proxy neighbor entry on the interface where the
 * requests arrive, and a route to the address through another device, without which it does not reply. Both are set
 * through netlink, which takes microseconds. */
#pragma once

#include "base/error.h"
#include "proto/scalar/address.h"

/* The protocol number that marks these routes, so that leftover ones can be found. Routes to pods use a different
 * number. */
enum { PROXY_ROUTE_PROTOCOL = 77 };

/* Adds or deletes both the proxy neighbor entry on `interface` and the route through `device`. */
int proxy_change(struct ip ip, const char *interface, const char *device, bool add,
                 struct error *err);
