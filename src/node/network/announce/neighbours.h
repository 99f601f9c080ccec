/* Makes this machine answer ARP and neighbor discovery requests for an address that none of its interfaces has. The
 * functions block for a few milliseconds and need root. */
#pragma once

#include "base/error.h"
#include "proto/scalar/address.h"

enum { INTERFACE_NAME = 16 };
/* Finds the name of the interface whose subnet contains the address. Returns E_NOTFOUND if there is none. */
int neighbours_interface(struct ip ip, char name[INTERFACE_NAME], struct error *err);
/* Starts answering for the address on `interface`. The address is also routed to `device`, because the kernel only
 * answers for addresses that it routes to a different interface. */
int neighbours_answer(struct ip ip, const char *interface, const char *device, struct error *err);
void neighbours_stop(struct ip ip, const char *interface, const char *device);
/* Stops answering for all addresses routed to `device`, including those that an earlier agent left behind. */
void neighbours_stop_all(const char *device);
/* Announces to all neighbors that the address is now at this interface, by gratuitous ARP or an unsolicited neighbor
 * advertisement. */
int neighbours_announce(struct ip ip, const char *interface, struct error *err);
