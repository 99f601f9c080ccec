/* Lets pod traffic pass beside Docker, which sets the policy of the iptables chain FORWARD to DROP. An accept rule in
 * another table cannot override that, so the node adds a chain of its own to Docker's table.
 *
 * The jump to that chain comes last in FORWARD, and so replaces only the policy: the rules of Docker, and those of an
 * administrator in DOCKER-USER, still come first. Docker before version 28 relies on the policy to protect unpublished
 * ports, so the chain accepts nothing that goes to one of Docker's bridges. NetworkPolicies drop packets in a table of
 * their own, and are not affected. If ufw is active or INPUT drops by default, the policy is the administrator's, and
 * the node adds nothing. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/scalar/address.h"

/* The name of the chain is this prefix, followed by the name of the node's device (pod_device.h). */
#define DOCKER_RULES_CHAIN "LOGSHIP-"

enum iptables_backend { IPTABLES_NFT, IPTABLES_LEGACY };

/* Returns the path of the iptables program for this backend and address size, or NULL if there can be no rules that it
 * would list. The caller frees the result with mem_free. */
char *iptables_find(enum iptables_backend backend, uint8_t ip_size);

/* Adds, updates or removes the node's chain, as Docker's current rules require. The call blocks. */
int docker_rules_update(enum iptables_backend backend, const char *device, struct ip_range pods,
                        struct error *err);
/* Removes the node's chain from all tables. The call blocks. */
void docker_rules_remove(const char *device);

/* Appends the input for `iptables-restore --noflush` that brings the node's chain up to date, or nothing if it already
 * is. `rules` is the output of `iptables -S`. If `pods` is NULL, the chain is removed. The function does no I/O. */
void docker_rules_change(struct str rules, const char *device, const struct ip_range *pods,
                         struct buf *out);
