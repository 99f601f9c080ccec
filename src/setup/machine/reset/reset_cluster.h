/* Takes a machine's master and Node out of their cluster, with the credentials that the machine has. The functions
 * block. */
#pragma once

#include "client/session.h"
#include "setup/machine/machine.h"
#include "setup/machine/reset/reset_verdict.h"

struct reset_cluster {
    const struct machine *m;
    struct session *session; /* The session from --kubeconfig, or NULL. */
    struct tls_config *tls;  /* The master's certificate, or else the node's. It may be NULL. */
    const char *api;         /* A master that accepts `tls`, or NULL if none does. */
    enum reset_verdict verdict;
    enum presence presence; /* Where the machine's master is alive. */
    bool runs_node;         /* The cluster's Node describes the agent that runs on this machine. */
    struct buf why;         /* The explanation of the verdict, which is empty without a master. */
};
/* Makes later requests for objects use this kubeconfig. It fails if the kubeconfig cannot read the machine's Node. */
int reset_cluster_use_kubeconfig(struct reset_cluster *c, const char *file, struct error *err);
/* Finds a master that responds, and sets the verdict. It may be called again to bring both up to date. */
void reset_cluster_assess(struct reset_cluster *c);
void reset_cluster_close(struct reset_cluster *c);
/* Reads an object or a list. Returns false if that fails. */
MUST_CHECK bool reset_cluster_get(const struct reset_cluster *c, const char *path,
                                  struct session_answer *out);
/* Removes this machine's master from the membership. The verdict must be RESET_LEAVES. */
int reset_cluster_remove_master(const struct reset_cluster *c, struct error *err);
/* Finds out where the machine's node is alive, as presence_of_node does. The agent must have been stopped since
 * reset_cluster_assess. */
enum presence reset_cluster_find_node(const struct reset_cluster *c, struct error *why);
/* Unless the node may be alive elsewhere, deletes the Node if the credentials allow it, and otherwise releases its name
 * for a later join. Then it revokes the node's credentials. It prints the outcome. Call it after the agent has stopped,
 * which would otherwise create the Node again. */
void reset_cluster_remove_node(const struct reset_cluster *c, const char *node_dir);
