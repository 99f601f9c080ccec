/* The options of `logship master` that other commands accept and pass on to the masters that they start. One table
 * defines which command accepts which option, and whether a local cluster saves the option for later starts. The type
 * and validation of each value come from the master's own option table (setup/master/master_args.h). */
#pragma once

#include "base/buf.h"
#include "terminal/options.h"

enum passing_verb {
    PASSED_BY_UP,
    PASSED_BY_REPLACE,
    PASSED_BY_FORK,
    PASSED_BY_BENCH,
    PASSING_VERBS
};
enum { PASSED_OPTIONS_MAX = 40 };

/* One value per row of the table in passed_options.c, or NULL if the option was not given. The strings are never
 * freed. */
struct passed_options {
    const char *values[PASSED_OPTIONS_MAX];
    struct option_list words; /* Further arguments, which are never saved. */
};

/* Returns the options that this command accepts, for use in a row of type OPTION_ROWS. The result is valid until the
 * next call. */
struct option_rows *passed_options_rows(enum passing_verb verb);
/* Returns the values from the command line. Call it after the rows from passed_options_rows have been parsed. */
struct passed_options passed_options_given(void);
/* Returns NULL if the option is not set. */
const char *passed_options_get(const struct passed_options *p, const char *name);
/* Ignores an option that is not in the table. A NULL value removes the option. */
void passed_options_set(struct passed_options *p, const char *name, const char *value);
void passed_options_put_args(const struct passed_options *p, struct arg_list *args);

/* Copies into `kept` those options in `given` that a cluster saves, and prints a note about each change unless
 * `quietly` is set. Returns whether `kept` has changed. */
bool passed_options_save(struct passed_options *kept, const struct passed_options *given,
                         bool quietly);
/* Returns the options with which to start a master: the saved options from `kept`, and from `given` the options that
 * are never saved. */
struct passed_options passed_options_of_start(const struct passed_options *kept,
                                              const struct passed_options *given);
/* Returns those options of the original cluster that a fork inherits. */
struct passed_options passed_options_of_fork(const struct passed_options *original);
/* Appends the names of all options that are never saved, in the form "--a, --b". Returns whether any of them is set in
 * `given`. */
bool passed_options_list_unsaved(const struct passed_options *given, struct buf *out);

/* These two functions read and write the saved options as name=value lines of a cluster's settings file. */
void passed_options_read_setting(struct passed_options *kept, struct str name, struct str value);
void passed_options_put_settings(const struct passed_options *kept, struct buf *out);
