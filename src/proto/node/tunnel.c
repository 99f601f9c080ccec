#include "proto/node/tunnel.h"

#include "proto/node/kubelet.h"
#include "proto/object/condition.h"

/* A kubelet that takes over a Node keeps the conditions that it does not know, so the condition alone is not enough. */
struct str tunnel_fingerprint(const struct object *node)
{
    struct str message =
        mp_str(mp_get(status_condition(node->status, TUNNEL_CONDITION), "message"));
    size_t prefix = strlen(TUNNEL_MESSAGE);
    bool valid = node_runs_agent(node) && message.n == prefix + TUNNEL_FINGERPRINT_DIGITS &&
                 str_starts(message, TUNNEL_MESSAGE);
    return valid ? (struct str){message.p + prefix, TUNNEL_FINGERPRINT_DIGITS} : STR("");
}
