/* The options, keys and certificate of this machine's master. Each step can be repeated. */
#ifndef LOGSHIP_CLI_MACHINE_MASTER_SETUP_H
#define LOGSHIP_CLI_MACHINE_MASTER_SETUP_H

#include "cli/machine/machine.h"
#include "net/tls/tls.h"
#include "proto/codec/mp.h"

#include <stdint.h>

const char *master_setup_option(const struct machine *m, const char *name); /* or NULL */
const char *master_setup_dir(const struct machine *m, uint64_t id);
uint64_t master_setup_id(const struct machine *m); /* of the master whose data it has; 0: none */
const char *master_setup_peer(const struct machine *m); /* its own address for the other masters */
bool master_setup_is_stale(
    const struct machine *m); /* the others have refused its data as an older copy */
/* The API addresses of the masters, from the kubeconfig that this one has kept up to date. */
int master_setup_list_masters(const struct machine *m, bool with_own, struct option_list *out,
                              struct error *err);

/* These change the options, and no file. */
void master_setup_files(struct machine *m);
void master_setup_member(struct machine *m, const char *cluster, uint64_t id); /* a new one */
void master_setup_address(struct machine *m); /* of one that exists: it has moved to m->address */
/* Prints what `logship master` would refuse. Once in a process. */
int master_setup_check(const struct machine *m, struct error *err);
int master_setup_check_ports(const struct machine *m, struct error *err);

int master_setup_make_keys(const struct machine *m, struct error *err); /* those that are missing */
int master_setup_take_keys(const struct machine *m, struct mp keys, struct error *err);
/* A new certificate for its id; or, unless `anew`, one that also names its address if that is missing. Names from
 * --tls-san of earlier commands stay. */
int master_setup_certify(const struct machine *m, bool anew, struct error *err);

/* For calls as this master, which is an administrator. */
int master_setup_tls(const struct machine *m, struct tls_config **out, struct error *err);
const char *master_setup_api(const struct machine *m);
/* Starts it, waits until it serves and votes, and shows kubectl the way. */
int master_setup_start(struct machine *m, bool anew, struct error *err);

#endif
