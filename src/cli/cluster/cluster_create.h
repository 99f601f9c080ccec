/* Creating the files of a local cluster: CA and certificates, tokens, keys and kubeconfig. */
#ifndef LOGSHIP_CLI_CLUSTER_CLUSTER_MAKE_H
#define LOGSHIP_CLI_CLUSTER_CLUSTER_MAKE_H

#include "cli/cluster/cluster_dir.h"

int cluster_create(struct cluster_dir *d, struct error *err);
/* For a master that replaces another one. Does nothing if the certificate exists. */
int cluster_create_certificate(const struct cluster_dir *d, unsigned long long id,
                               struct error *err);
/* The administrator's, with a context for each master that there is now. */
int cluster_create_kubeconfig(const struct cluster_dir *d, struct error *err);
/* The key that signs service accounts' tokens, unless it exists: older directories lack it. */
int cluster_create_account_key(const struct cluster_dir *d, struct error *err);
void cluster_make_id(char out[37]); /* a random UUID */

#endif
