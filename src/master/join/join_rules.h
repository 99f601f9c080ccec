/* Who may join as what. Pure.
 *
 * A machine makes a key before it asks, and signs its request with it. By that key it is known again:
 *
 *   - a master's token belongs to the first key that uses it. So it works once, and a join that was cut off can be
 *     repeated, until the master that it has made is removed;
 *   - a node's name belongs to the key with which it has joined, until the Node is deleted. So a token cannot take
 *     the place of another node, and a node gets new certificates without a token: also when its own has expired, or
 *     is of a CA that was retired while it was off;
 *   - a master that was set up anew has a new key. It gets the Node that was at its address, with labels and taints. */
#ifndef LOGSHIP_MASTER_JOIN_JOIN_RULES_H
#define LOGSHIP_MASTER_JOIN_JOIN_RULES_H

#include "api/encoding/seal.h"
#include "master/core/member_request.h"
#include "master/keys/addresses.h"
#include "proto/node/join_token.h"

/* The body of the Secret that stands for this token. Its digest covers role and end, and is made with the seal key:
 * who can write Secrets cannot make or change a token. expires_s 0: never. */
struct doc *join_token_body(const struct join_token *token, int64_t expires_s,
                            const struct seal_keys *keys);

/* An annotation of a master's Node: the IP address at which the other masters reach that machine. */
#define JOIN_MASTER_ADDRESS "node.logship/master-address"

struct join_request {
    const struct join_token *token; /* or NULL */
    bool administrator;             /* it comes from a member of system:masters */
    bool has_listed_token; /* it knows a line of --join-tokens, which is good for any name */
    bool is_that_node;     /* it shows a certificate for the name that it asks for */
    struct str key;        /* the id of the machine's key */
    struct str cluster;    /* of which its master has files; n == 0: none */
    struct str seen; /* likewise of its node, which knows a cluster by the uid of kube-system */
    struct str name; /* of the machine's node */
    bool wants_node;
    struct str peer;      /* its address for other masters; n == 0: it is to be no master */
    uint64_t id;          /* of the master whose data it has, or 0 */
    uint64_t index, term; /* of a committed entry in these data; index 0: it does not say */
};

/* Are the machine's data of this log? If they are from before a restore, their id may be another machine's by now. */
enum join_data {
    JOIN_DATA_UNKNOWN, /* it names no entry, or one that was dropped */
    JOIN_DATA_OURS,
    JOIN_DATA_OTHER,
};

struct join_state {
    const char *cluster;
    int64_t now_s;
    const struct seal_keys *keys;
    const struct object *token, *holder, *node; /* or NULL */
    const struct master_places *masters;
    const char *system_uid;
    enum join_data data;
};

struct join_plan {
    bool uses_token;       /* the token is to be marked */
    bool holds_name;       /* the name is to be given to the key */
    enum member_verb verb; /* 0: the masters stay as they are */
    uint64_t id;           /* of the master to replace or move, or that it is already */
};
uint64_t join_token_member(const struct object *token); /* the id in JOIN_MEMBER, or 0 */
/* E_DENIED, E_CONFLICT: the text says why not, and what to do. */
int join_decide(const struct join_request *q, const struct join_state *s, struct join_plan *out,
                struct error *err);

#endif
