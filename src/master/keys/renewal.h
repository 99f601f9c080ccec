/* Renews the certificates on a master's machine when they are due (net/tls/authority.h), each with a new key. Every
 * master has the CA's private key, so it can renew them on its own, even if they expired while it was off. */
#pragma once

#include "master/keys/addresses.h"
#include "master/keys/spare_key.h"
#include "master/master.h"
#include "net/tls/authority.h"

/* The name of the context for the cluster's address in the administrator's kubeconfig. */
#define SHARED_CONTEXT "logship"

/* The names that the certificate of every master has, as a NULL-terminated list. */
extern const char *const master_usual_names[];

/* Renews the CA's own certificate and the master's certificate if they are due. Sets *renewed if either was renewed. */
int renewal_renew_master(const struct master_options *o, struct authority *a, bool *renewed,
                         struct error *err);
/* Returns whether renewal_renew_administrator would need a new key now. */
bool renewal_administrator_is_due(const char *kubeconfig, const struct authority *a);
/* Loads the administrator's certificate and key from the file KUBECONFIG.pem into the empty list `admin`, and renews
 * them there if they are due. */
int renewal_renew_administrator(const char *kubeconfig, const struct authority *a,
                                struct spare_key *spare, struct key_list *admin, struct error *err);
/* Writes the administrator's kubeconfig, with a context for each master. The current context is one for
 * `cluster_address`, or the master in `own_slot` if that address is "". */
int renewal_write_kubeconfig(const char *kubeconfig, const struct authority *a,
                             const struct key_list *admin, const struct master_places *places,
                             unsigned own_slot, const char *cluster_address, struct error *err);

/* Loads a certificate and its private key, which may be in the same file. An unreadable key is skipped, which makes the
 * certificate due for renewal. */
MUST_CHECK int holder_load(struct key_list *holder, const char *cert_file, const char *key_file,
                           struct error *err);
int holder_save(const struct key_list *holder, const char *cert_file, const char *key_file,
                struct error *err);
