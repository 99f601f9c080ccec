/* The files from which the systemd units take their options: NAME="--word value ...", over one line or several. What
 * else is in the file stays as it is. Pure. */
#ifndef LOGSHIP_CLI_MACHINE_OPTIONS_FILE_H
#define LOGSHIP_CLI_MACHINE_OPTIONS_FILE_H

#include "base/buf.h"
#include "cli/options/options.h"

struct options_file {
    const char *variable; /* "MASTER_OPTIONS" */
    struct buf before, after;
    struct option_list words; /* owned; "--name=value" is two of them */
};
int options_file_parse(struct options_file *f, struct str text, struct error *err);
/* E_INVALID: a word has a character that systemd would not pass on as it is. */
int options_file_put(const struct options_file *f, struct buf *text, struct error *err);
void options_file_free(struct options_file *f);

/* `name` with its dashes. The value of the last one; "" of a flag; NULL: it is not there. Valid until a change. */
const char *options_file_get(const struct options_file *f, const char *name);
void options_file_remove(struct options_file *f, const char *name); /* all, with their values */
void options_file_set(struct options_file *f, const char *name,
                      const char *value); /* NULL: a flag */
/* Appends the words, in the place of all options that they name. */
void options_file_merge(struct options_file *f, const struct option_list *words);
/* Sets another variable of the file. E_INVALID: the value has a line break. */
int options_file_set_variable(struct options_file *f, const char *name, const char *value,
                              struct error *err);

#endif
