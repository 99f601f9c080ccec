/* The rules that decide whether a machine may join as a node or as a master. This code does no I/O.
 *
 * A machine generates a key before it first asks to join, and signs its requests with it. The cluster recognizes the
 * machine by that key:
 *
 *   - A master token is bound to the first key that uses it. The token therefore works for only one machine, but
 *     that machine can repeat an interrupted join, until the master that the token created is removed.
 *   - A node name is bound to the key with which the node joined, until the Node is deleted. A token therefore
 *     cannot be used to take over another node. The node gets new certificates without a token, even if its
 *     certificate has expired or its CA was retired while the node was off.
 *   - A reinstalled master has a new key. It takes over the Node that was at its address, including its labels
 *     and taints.
 *   - A key that has been revoked (actors/objects/world/node_revocation.h) gets no further certificates.
 *   - A node that is reset releases its name. While its Node is not ready, a machine with a token may take it over. */
#pragma once

#include "api/encoding/seal.h"
#include "master/core/member_request.h"
#include "master/keys/addresses.h"
#include "proto/node/join_token.h"

/* Returns a new body for the Secret that represents this token. The Secret holds a digest that covers the token's role
 * and expiry and is keyed with the seal key, so permission to write Secrets is not enough to forge or alter a token. If
 * expires_s is 0, the token never expires. */
struct doc *join_token_body(const struct join_token *token, int64_t expires_s,
                            const struct seal_keys *keys);

/* The annotation with which a node releases its name. It holds the ID of the node's key, so it has no effect once
 * another key has taken over the name. */
#define JOIN_RELEASED_KEY "node.logship/released-key"

struct join_request {
    const struct join_token *token; /* The join token that the machine presented, or NULL. */
    bool administrator;             /* The request comes from a member of system:masters. */
    /* The machine presented a token from the --join-tokens file, which is valid for any node name. */
    bool has_listed_token;
    /* The machine authenticated with a certificate for the node name that it requests. */
    bool is_that_node;
    uint64_t epoch; /* The epoch of that certificate. */
    struct str key; /* The ID of the machine's key. */
    /* The cluster to which the machine's existing master files belong. It is empty if there are none. */
    struct str cluster;
    /* The cluster to which the machine's existing node files belong, as the UID of its kube-system namespace. It is
     * empty if there are none. */
    struct str seen;
    struct str name; /* The name of the machine's node. */
    bool wants_node;
    bool follows; /* The machine is to be a standby master, and not a voter. */
    /* The address at which other masters reach the machine. It is empty unless the machine joins as a master. */
    struct str peer;
    uint64_t id; /* The ID of the master whose data the machine has, or 0. */
    /* The index and term of a committed entry in the machine's data. The index is 0 if the machine sent none. */
    uint64_t index, term;
};

/* Whether the machine's data belongs to this cluster's log. If the data predates a restore from backup, its master ID
 * may since have been assigned to another machine. */
enum join_data {
    JOIN_DATA_UNKNOWN, /* The machine named no entry, or one that was dropped from the log. */
    JOIN_DATA_OURS,
    JOIN_DATA_OTHER,
};

struct join_state {
    const char *cluster;
    int64_t now_s;
    const struct seal_keys *keys;
    /* The token's Secret, the Secret that binds the node name to a key, the one that revokes the node, and the Node.
     * Each is NULL if it does not exist. */
    const struct object *token, *holder, *revocation, *node;
    const struct master_places *masters;
    const char *system_uid;
    enum join_data data;
};

struct join_plan {
    bool uses_token;       /* The token must be marked as used by this machine. */
    bool holds_name;       /* The node name must be bound to the machine's key. */
    enum member_verb verb; /* The membership change to make, or 0 for none. */
    /* The ID of the master to replace or move, or of the master that the machine already is. */
    uint64_t id;
};
/* Returns the master ID in the JOIN_MEMBER annotation of a token's Secret, or 0 if there is none. */
uint64_t join_token_member(const struct object *token);
/* Decides the request and stores the steps to take in *out. If the machine may not join, it returns E_DENIED or
 * E_CONFLICT, and the error text says why and what to do. */
int join_decide(const struct join_request *q, const struct join_state *s, struct join_plan *out,
                struct error *err);
