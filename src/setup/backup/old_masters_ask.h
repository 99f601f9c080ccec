/* Asks the old masters of a cluster that is being restored (old_masters.h) what they are doing. */
#pragma once

#include "setup/backup/old_masters.h"

/* Asks all addresses in parallel, which takes up to about ten seconds. The files are those of the cluster's CA, and may
 * be NULL or missing. Without them, the answers say only who listens. */
void old_masters_ask(struct old_masters *o, const char *ca_file, const char *ca_key_file);
