/* Each site has its own API address (master/address/address_setting.h). That of the first site is in the Secret
 * ADDRESS_SECRET, and the others append "-SITE" to that name. The site at which a cluster is restored becomes its first
 * site, so a restore renames these Secrets. This code does no I/O. */
#pragma once

#include "actors/system/guarded_objects.h"

struct entry_writer;
/* Adds the events that rename the Secrets, for the site whose masters' addresses are closest to `host`. The leading
 * site is chosen if that does not decide, or if `host` is NULL. */
void site_addresses_put_renames(struct world *w, const char *host, struct entry_writer *entry);
