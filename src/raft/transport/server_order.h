/* Explains to the operator how another master's list of masters differs from ours. A hello message carries only a
 * digest of the list. The usual mistake is to list the same masters in a different order, so this code tries the
 * permutations of our own list until one matches the digest. It does no I/O. */
#pragma once

#include "base/digest.h"
#include "raft/quorum.h"

/* Always returns E_DENIED. The error text names the first position at which the lists differ, or says that the other
 * list has different addresses. */
int server_order_explain(const struct quorum_server *own, unsigned count,
                         const struct digest *theirs, struct error *err);
