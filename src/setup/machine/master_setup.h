/* Sets up the options, keys and certificate of this machine's master. Each step is safe to repeat. */
#pragma once

#include "client/access.h"
#include "net/tls/tls.h"
#include "proto/codec/mp.h"
#include "setup/machine/machine.h"

#include <stdint.h>

/* Returns the value of one of the master's options, or NULL if it is not set. */
const char *master_setup_option(const struct machine *m, const char *name);
const char *master_setup_dir(const struct machine *m, uint64_t id);
/* Returns the address at which the other masters reach this master. */
const char *master_setup_peer(const struct machine *m);
/* Returns the address at which other machines reach this port of the master. */
const char *master_setup_public(const struct machine *m, unsigned port);
/* Returns whether the master follows another site. */
bool master_setup_follows(const struct machine *m);
/* Returns the master's name, such as "m2", or "follower". */
const char *master_setup_name(const struct machine *m);

struct master_data {
    /* The ID of the master whose data is on this machine, or 0 if there is no data. */
    uint64_t id;
    /* The index and term of a committed entry in that data. The index is 0 if no such entry is known. */
    uint64_t index, term;
    bool stale; /* Whether the other masters have rejected the data as an outdated copy. */
};
struct master_data master_setup_data(const struct machine *m);

/* The API addresses of the masters that admin.conf lists, and the highest of their IDs. */
struct master_list {
    struct option_list apis;
    uint64_t last_id;
};
int master_setup_list_masters(const struct machine *m, bool with_own, struct master_list *out,
                              struct error *err);

/* Sets the options that name the master's key and certificate files. Like the next two functions, it changes only the
 * options in memory and writes no file. */
void master_setup_files(struct machine *m);
/* Sets the identity, directory and addresses of a new master. */
void master_setup_member(struct machine *m, const char *cluster, uint64_t id);
/* Updates the addresses of an existing master that has moved to m->address. */
void master_setup_address(struct machine *m);
/* Checks that a new master could start with the options of this command, as machine_config_check does. */
MUST_CHECK int master_setup_try_options(const struct machine *m, struct error *err);
int master_setup_check_ports(const struct machine *m, struct error *err);
/* Checks that the master's ports are free at m->address. Call it before the master moves there. */
int master_setup_check_new_address(const struct machine *m, struct error *err);

/* Creates the keys that do not exist yet. */
int master_setup_make_keys(const struct machine *m, struct error *err);
/* Saves the cluster's keys from the response to a join request. */
int master_setup_save_keys(const struct machine *m, struct mp keys, struct error *err);
/* Writes the master's certificate. If `again` is set or there is no certificate, a new one is issued for the master's
 * ID. Otherwise the existing one is extended with the machine's address and names, and keeps the names from earlier
 * --tls-san options. */
int master_setup_certify(const struct machine *m, bool again, struct error *err);

/* Loads a TLS configuration for making requests as this master, which has administrator permissions. */
int master_setup_tls(const struct machine *m, struct tls_config **out, struct error *err);
const char *master_setup_api(const struct machine *m);
/* Returns the options for an administrator's session with this machine's own master, which never uses a proxy. */
struct access_options master_setup_access(const struct machine *m);
/* Returns whether the master serves current data, and votes unless it is a standby master. */
bool master_setup_is_ready(const struct machine *m, struct error *why);
/* Starts the master, waits until it serves requests and is a voting member, and points kubectl to the cluster. If
 * `again` is set, a running master is restarted. */
int master_setup_start(struct machine *m, bool again, struct error *err);
/* Returns an error if stopping the master would cost a cluster of three or more masters its quorum. A master that does
 * not answer or has no leader may always stop, because its new options may be the repair. */
MUST_CHECK int master_setup_check_spare(const struct machine *m, struct error *err);
