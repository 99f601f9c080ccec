/* Lets a master run as an unprivileged user in the sandbox of logship-master.service, wherever its options put its
 * files. docs/run/confinement.md describes the result. */
#pragma once

#include "base/error.h"
#include "master/master.h"

/* The unit sets this variable to the directory that holds the broker's socket and its grants. */
#define CONFINEMENT_VARIABLE "LOGSHIP_FILE_BROKER"
#define CONFINEMENT_SOCKET   "socket"
#define CONFINEMENT_GRANTS   "grants"

/* Runs as root before each start of the master. It gives the data directory to the master's user, makes it visible in
 * the sandbox, and starts the file broker for the other files.
 * `config` is the path of the configuration file, or NULL. */
int confinement_prepare(const struct master_options *o, const char *config, struct error *err);
/* Removes what confinement_prepare has left in /run. The master must have been stopped. */
void confinement_remove(void);
/* Runs the file broker on the socket that systemd has passed. Returns only if that fails. */
int confinement_run_broker(struct error *err);
/* Makes the master use the file broker, if its unit has one. Call it before the master opens any file. */
int confinement_enter(struct error *err);
/* Lets the master use its data directory without the broker, once the options have said where that is. */
int confinement_set_data_dir(const char *dir, struct error *err);
