/* Creates the files of a local cluster: the CA and certificates, tokens, keys and the kubeconfig. */
#pragma once

#include "setup/local/cluster_dir.h"

int cluster_create(struct cluster_dir *d, struct error *err);
/* Issues the certificate for a master that is added or that replaces another one. Does nothing if the certificate
 * exists. */
int cluster_create_certificate(const struct cluster_dir *d, unsigned long long id,
                               struct error *err);
/* Writes the administrator's kubeconfig, with a context for each current master. */
int cluster_create_kubeconfig(const struct cluster_dir *d, struct error *err);
/* Creates the key that signs service account tokens, unless it exists. Directories created by older versions lack this
 * key. */
int cluster_create_account_key(const struct cluster_dir *d, struct error *err);
void cluster_make_id(char out[37]); /* Generates a random UUID. */
