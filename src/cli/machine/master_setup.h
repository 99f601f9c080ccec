/* The options, keys and certificate of this machine's master. Each step can be repeated. */
#ifndef LOGSHIP_CLI_MACHINE_MASTER_SETUP_H
#define LOGSHIP_CLI_MACHINE_MASTER_SETUP_H

#include "cli/machine/machine.h"
#include "net/tls/tls.h"
#include "proto/codec/mp.h"

#include <stdint.h>

const char *master_setup_option(const struct machine *m, const char *name); /* or NULL */
const char *master_setup_dir(const struct machine *m, uint64_t id);
const char *master_setup_peer(const struct machine *m); /* its own address for the other masters */

struct master_data {
    uint64_t id;          /* of the master whose data it has; 0: none */
    uint64_t index, term; /* of an entry in them that is committed; index 0: none is known */
    bool stale;           /* the others have refused them as an older copy */
};
struct master_data master_setup_data(const struct machine *m);

/* The masters that admin.conf lists: their API addresses, and the highest id among them. */
struct master_list {
    struct option_list apis;
    uint64_t last_id;
};
int master_setup_list_masters(const struct machine *m, bool with_own, struct master_list *out,
                              struct error *err);

/* These change the options, and no file. */
void master_setup_files(struct machine *m);
void master_setup_member(struct machine *m, const char *cluster, uint64_t id); /* a new one */
void master_setup_address(struct machine *m); /* of one that exists: it has moved to m->address */
/* Prints what `logship master` would refuse. Once in a process. */
int master_setup_check(const struct machine *m, struct error *err);
int master_setup_check_ports(const struct machine *m, struct error *err);
int master_setup_check_new_address(const struct machine *m,
                                   struct error *err); /* before it moves */

int master_setup_make_keys(const struct machine *m, struct error *err); /* those that are missing */
int master_setup_take_keys(const struct machine *m, struct mp keys, struct error *err);
/* A new certificate for its id; or, unless `again`, one that also names its address if that is missing. Names from
 * --tls-san of earlier commands stay. */
int master_setup_certify(const struct machine *m, bool again, struct error *err);

/* For calls as this master, which is an administrator. */
int master_setup_tls(const struct machine *m, struct tls_config **out, struct error *err);
const char *master_setup_api(const struct machine *m);
/* Starts it, waits until it serves and votes, and shows kubectl the way. */
int master_setup_start(struct machine *m, bool again, struct error *err);

#endif
