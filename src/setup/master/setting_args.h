/* The options of `logship master` that are cluster settings. They are made from the table of settings. */
#pragma once

#include "master/settings/rules/settings.h"
#include "terminal/options.h"

struct master_options;

extern struct option_rows setting_option_rows;
/* Returns the option of one setting, for another command that takes it too. */
static inline const struct option_row *setting_option(enum setting which)
{
    return &setting_option_rows.items[which];
}

/* Checks the parsed options, reads their files, and fills in out->given, out->spelled and out->setting_files. */
MUST_CHECK int setting_args_read(struct master_options *out, struct error *err);
/* Checks the options for logins and the audit policy among `given`. Prints an error and returns false if they are
 * invalid. */
bool setting_args_check(const char *verb, const char *const given[SETTING_COUNT]);
/* Appends the options that a joining master inherits, as they were given. */
void setting_args_put_shared(struct arg_list *out);
/* Appends those that are not inherited, but are in scheduled backups. */
void setting_args_put_backed_up(struct arg_list *out);
/* Returns the path that the option of a setting names, or NULL if it names none. It does not open the file. */
const char *setting_args_file(enum setting which);

/* Appends the content of the file, in the form that settings_parse takes. The audit webhook's kubeconfig is made
 * self-contained, for which the files that it names are read and its credential plugin is run. */
MUST_CHECK int setting_file_read(enum setting which, const char *path, struct buf *out,
                                 struct error *err);
