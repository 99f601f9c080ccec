/* Parses and edits the environment files from which the systemd units take their options. The options have the form
 * NAME="--option value ...", on one or more lines. The rest of the file is preserved. This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "terminal/options.h"

struct options_file {
    const char *variable; /* The variable that holds the options, such as "MASTER_OPTIONS". */
    struct buf before, after;
    /* The arguments, which this struct owns. "--name=value" is stored as two words. */
    struct option_list words;
    /* The arguments that the configuration file has taken the place of, which the file keeps in another variable. */
    struct option_list replaced;
    /* The words from the configuration file, which count for an option that `words` lacks. They are borrowed. */
    struct option_list configured;
};
MUST_CHECK int options_file_parse(struct options_file *f, struct str text, struct error *err);
/* Appends the whole file to `text`. Returns E_INVALID if a word is empty or has a character that systemd would not pass
 * on unchanged. */
int options_file_put(const struct options_file *f, struct buf *text, struct error *err);
void options_file_free(struct options_file *f);

/* Returns the value of the last occurrence of the option `name`, which includes its dashes. Returns "" for a flag, and
 * NULL if the option is absent. The result is valid until the options change. */
const char *options_file_get(const struct options_file *f, const char *name);
/* Returns the value of a numeric option, or 0 if it is absent or invalid. The service rejects an invalid value. */
uint64_t options_file_number(const struct options_file *f, const char *name);
/* Removes all occurrences of the option, with their values. */
void options_file_remove(struct options_file *f, const char *name);
/* Sets the option, replacing earlier occurrences. A NULL `value` sets a flag. */
void options_file_set(struct options_file *f, const char *name, const char *value);
/* Appends `words`, after removing all existing occurrences of the options that they name. */
void options_file_merge(struct options_file *f, const struct option_list *words);
/* Moves the option from the arguments to `replaced`. If it is there already, that earlier value is kept. */
void options_file_set_aside(struct options_file *f, const char *name);
/* Takes each option for which `is_due` is true out of `replaced`, and gives it to the arguments unless they have it. */
void options_file_take_back(struct options_file *f,
                            bool (*is_due)(const void *ctx, const char *name), const void *ctx);
/* Sets another environment variable in the file. Returns E_INVALID if the value contains a line break. */
int options_file_set_variable(struct options_file *f, const char *name, const char *value,
                              struct error *err);
