/* Renews the certificates on a master's machine when they are due (net/tls/authority.h), each with a new key. Every
 * master has the CA's key, so it needs nobody for that: also not after it was off for longer than they lasted. */
#ifndef LOGSHIP_MASTER_KEYS_RENEWAL_H
#define LOGSHIP_MASTER_KEYS_RENEWAL_H

#include "master/keys/addresses.h"
#include "master/master.h"
#include "net/tls/authority.h"

/* The CA's own certificate, and the master's. */
int renewal_of_master(const struct master_options *o, struct authority *a, bool *renewed,
                      struct error *err);
/* Writes a kubeconfig with a context for each master, of which that in `own_slot` is the current one. Its certificate
 * and key are also in KUBECONFIG.pem. */
int renewal_of_administrator(const char *kubeconfig, const struct authority *a,
                             const struct master_places *places, unsigned own_slot,
                             struct error *err);

/* Both files may be the same one. A key that cannot be read is left out, which makes the certificate due. */
int holder_load(struct key_list *holder, const char *cert_file, const char *key_file,
                struct error *err);
int holder_save(const struct key_list *holder, const char *cert_file, const char *key_file,
                struct error *err);

#endif
