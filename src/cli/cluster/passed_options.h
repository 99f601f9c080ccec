/* Options of `logship master` that other verbs take for the masters that they start. One table says which
 * verb takes which, and whether a local cluster keeps it for later starts; type and check of a value
 * are the master's own (cli/master/master_args.h). */
#ifndef LOGSHIP_CLI_CLUSTER_PASSED_OPTIONS_H
#define LOGSHIP_CLI_CLUSTER_PASSED_OPTIONS_H

#include "base/buf.h"
#include "cli/options/options.h"

enum passing_verb {
    PASSED_BY_UP,
    PASSED_BY_REPLACE,
    PASSED_BY_FORK,
    PASSED_BY_BENCH,
    PASSING_VERBS
};
enum { PASSED_OPTIONS_MAX = 32 };

struct passed_options { /* by row of the table; NULL: not given. The texts are never freed. */
    const char *values[PASSED_OPTIONS_MAX];
};

/* For a row of the type OPTION_ROWS. Valid until the next call. */
struct option_rows *passed_options_rows(enum passing_verb verb);
struct passed_options passed_options_given(void); /* after these rows were parsed */
const char *passed_options_get(const struct passed_options *p, const char *name); /* NULL: none */
void passed_options_put_args(const struct passed_options *p, struct arg_list *args);

/* Takes what is given over into what a cluster keeps, and tells the user unless `quietly`. True: it changed. */
bool passed_options_keep(struct passed_options *kept, const struct passed_options *given,
                         bool quietly);
/* What a master is started with: what is kept, and of `given` what is never kept. */
struct passed_options passed_options_of_start(const struct passed_options *kept,
                                              const struct passed_options *given);
struct passed_options passed_options_of_fork(const struct passed_options *original);
/* Appends "--a, --b": all that are never kept. True: one of them is given. */
bool passed_options_name_unkept(const struct passed_options *given, struct buf *out);

/* Lines name=value of a cluster's settings. */
void passed_options_read_setting(struct passed_options *kept, struct str name, struct str value);
void passed_options_put_settings(const struct passed_options *kept, struct buf *out);

#endif
