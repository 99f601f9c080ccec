/* A node remembers the ID of its cluster and the highest revision that it has seen, to decide whether it can trust the
 * masters that it connects to.
 *
 * Masters with a lower revision or another ID have lost data or belong to a different cluster. They may be an empty
 * cluster without pods, or one that was restored to an older state. Following them would terminate every pod on the
 * node. The node therefore leaves its containers alone until it finds masters that have reached its revision, or until
 * an operator confirms these masters. The operator does so with the Node's annotation node.logship/forget-revision,
 * which applies if the node has seen no revision above the annotation's value.
 *
 * In a cluster with several sites, the node also remembers the branch of the log that it has obeyed. It ignores the
 * masters of a site that has since been replaced, and those of a site that was promoted at the same time as its own.
 * It also ignores a copy that was restored from a backup while its own site was still leading. */
#pragma once

#include "proto/node/branch_path.h"
#include "proto/node/node_message.h"

struct masters_seen {
    /* The cluster's ID, or empty if the node has not joined a cluster yet. */
    char cluster[UID_TEXT];
    uint64_t revision;
    struct branch_path branch;
    /* The wall time until which that branch is known to have had a leader, or 0. It is not saved. */
    int64_t led_ms;
};

/* Returns whether the node may trust the masters that sent this welcome message. If so, it records them in *seen;
 * otherwise it writes an explanation for the operator to `why`. Masters of older versions do not send their cluster and
 * revision, and are always trusted. The function does no I/O. */
bool masters_seen_trust(struct masters_seen *seen, const char *node,
                        const struct node_message *welcome, char *why, size_t n);

/* Loads *seen from its file in the node's directory. A missing file means that the node has seen no cluster yet. */
MUST_CHECK int masters_seen_load(struct masters_seen *seen, const char *file, struct error *err);
int masters_seen_save(const struct masters_seen *seen, const char *file, struct error *err);
