/* Keeps master_options.given in step with the files that the options name. It reports invalid files, and problems with
 * the issuers of logins, as health problems of this master. It runs on the core thread. */
#pragma once

#include "master/master.h"

struct option_files {
    struct master_options *options;
    /* The errors in the contents that were last read, which stay until a file changes again. */
    struct error wrong_authentication, wrong_policy;
    uint64_t due_ms;
};

/* Reads the tokens file, which is never reloaded. */
int option_files_open(struct option_files *f, struct master_options *options, struct error *err);
/* Reloads the AuthenticationConfiguration and the audit policy, and returns whether one of them has changed. After an
 * invalid edit, the last valid value stays. */
bool option_files_tick(struct option_files *f, struct core *core);
/* Returns whether option_files_tick watches the file of this setting. */
bool option_files_reloads(enum setting which);
/* Returns an error unless a start could use the files of the other settings. */
int option_files_check(const struct master_options *options, struct error *err);
