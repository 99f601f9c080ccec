/* The rules of network policies, as text for the program nft. Pure.
 *
 *   egress, ingress  pass the first packet of each connection between pods, or a pod and others: to the
 *                    chain of its sender, by map egressF, then to that of its receiver, by ingressF
 *                    (F: 4 or 6). The node's own connections do not pass here
 *   deny             for pods whose rules cannot be loaded
 *   nG-dD-N          tries each policy of a set, for direction D, and drops the rest
 *   nG-pN-D          accepts what one policy allows
 *   nG-gN-F          a group of pods (groups.h)
 *
 * G is the number of a generation (generation.h). */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_TEXT_H
#define LOGSHIP_NODE_NETWORK_POLICIES_TEXT_H

#include "node/network/netfilter/nft.h"
#include "node/network/policies/groups.h"
#include "node/network/policies/isolation.h"

#define POLICY_DENY_CHAIN "deny"

/* The table, asleep and without any policy. */
void policy_text_table(const char *table, struct buf *out);

/* The commands that add a generation to a table. */
struct policy_text {
    const char *table;
    unsigned generation;
    const struct groups *groups;
    struct buf *out;
    struct buf
        *removal; /* gets the commands that remove it again, when run from the last to the first */
};
void policy_text_group(const struct policy_text *t, const struct group *g);
/* The chains of a policy, empty so far: they allow nothing. */
void policy_text_policy(const struct policy_text *t, const struct policy_spec *spec);
/* After the chains of its policies. */
void policy_text_chain(const struct policy_text *t, enum policy_direction d,
                       const struct isolation_chain *c);
/* Fills the chains of a policy, after its groups. The text grows as its peers plus its ports. */
void policy_text_rules(const struct policy_text *t, const struct policy_spec *spec);

void policy_set_name(unsigned generation, const struct group *g, bool six, char out[NFT_NAME_MAX]);
void policy_chain_name(unsigned generation, enum policy_direction d, unsigned number,
                       char out[NFT_NAME_MAX]);

#endif
