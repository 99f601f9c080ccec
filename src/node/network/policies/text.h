/* Writes the rules for NetworkPolicies as input for the nft program. It does no I/O. The table has these chains and
 * sets:
 *
 *   egress, ingress  see the first packet of each connection from or to a pod. It goes to the sender's
 *                    chain through the map egressF, and then to the receiver's through ingressF.
 *                    The node's own connections do not pass through these chains.
 *   deny             drops the packets of pods whose rules cannot be loaded
 *   nG-dD-N          tries each policy of combination N for direction D, and drops the rest
 *   nG-pN-D          accepts what policy N allows in direction D
 *   nG-gN-F          is the set for address group N (groups.h)
 *
 * G is the number of a generation (generation.h), and F is the IP family, 4 or 6. */
#pragma once

#include "node/network/netfilter/nft.h"
#include "node/network/policies/groups.h"
#include "node/network/policies/isolation.h"

#define POLICY_DENY_CHAIN "deny"

/* Appends the definition of a dormant table that has no policies yet. */
void policy_text_table(const char *table, struct buf *out);

/* The destination for the nft commands that add a generation to a table. */
struct policy_text {
    const char *table;
    unsigned generation;
    const struct groups *groups;
    struct buf *out;
    /* Receives the commands that remove the generation again, which must be run in reverse order. */
    struct buf *removal;
};
void policy_text_group(const struct policy_text *t, const struct group *g);
/* Creates the chains of a policy. They allow nothing until policy_text_rules fills them. */
void policy_text_policy(const struct policy_text *t, const struct policy_spec *spec);
/* Creates the chain for a combination of policies. The chains of those policies must be created first. */
void policy_text_chain(const struct policy_text *t, enum policy_direction d,
                       const struct isolation_chain *c);
/* Fills the chains of a policy, whose groups must be created first. The size of the text grows with the sum of its
 * peers and ports, not their product. */
void policy_text_rules(const struct policy_text *t, const struct policy_spec *spec);

void policy_set_name(unsigned generation, const struct group *g, bool six, char out[NFT_NAME_MAX]);
void policy_chain_name(unsigned generation, enum policy_direction d, unsigned number,
                       char out[NFT_NAME_MAX]);
