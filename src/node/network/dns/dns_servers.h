/* Finds the machine's name servers, to which the DNS server forwards. */
#pragma once

#include "proto/scalar/address.h"

/* Resolvers use three servers of a resolv.conf, and up to two such files are read. */
enum { DNS_SERVERS_PER_FILE = 3, DNS_SERVERS_MAX = 2 * DNS_SERVERS_PER_FILE };

/* Reads the servers from the file, except the DNS server's `own` addresses. Unused entries get size 0.
 *
 * If `resolv_conf` is NULL, /etc/resolv.conf is read. If that file lists only servers on loopback, the upstream servers
 * of systemd-resolved follow them, because it refuses some names, such as those in .local. */
void dns_servers_find(const char *resolv_conf, const struct ip own[2],
                      struct ip servers[DNS_SERVERS_MAX]);

/* --- helpers that do no I/O --- */

/* Adds the name servers in the text of a resolv.conf to the `count` servers in the array, and returns the new count. It
 * skips duplicates and the addresses in `own`. */
unsigned dns_servers_read(struct str resolv_conf, const struct ip own[2],
                          struct ip servers[DNS_SERVERS_MAX], unsigned count);
bool dns_servers_are_on_loopback(const struct ip *servers, unsigned count);
/* Returns whether the response resolves its name to a loopback address. */
bool dns_answer_is_loopback(struct str answer);
