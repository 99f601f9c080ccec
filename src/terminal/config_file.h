/* A machine's configuration file (docs/run/configuration.md). It has a section for each command, whose keys are the
 * names in that command's table of options. An option on the command line wins over the same one in the file. */
#pragma once

#include "proto/codec/yaml_file.h"
#include "terminal/options.h"

#define CONFIG_FILE_NAME "config.yaml"

/* The values of options point into this struct, so a command keeps it until the program exits. */
struct config_file {
    const char *path; /* This is NULL if there is no file, which then has no options. */
    struct yaml_file yaml;
};

MUST_CHECK int config_file_read(const char *path, struct config_file *out, struct error *err);
/* Parses the text of a file, and checks the names of its sections. It does no I/O. */
MUST_CHECK int config_file_parse(const char *path, struct str text, struct config_file *out,
                                 struct error *err);

/* A section, and the options of its command. */
struct config_section {
    const struct config_file *file;
    const char *name;
    struct option_rows rows;
};

/* Returns whether the section has this key, or with a NULL key whether it has any. */
bool config_has(const struct config_file *f, const char *section, const char *key);
/* Prepends the file's name and the line of a key to the error, and returns E_INVALID. */
int config_blame(const struct config_file *f, const char *section, const char *key,
                 struct error *err);

/* Checks the keys and the form of their values, and appends them as the interned words of a command line. */
MUST_CHECK int config_section_put_words(const struct config_section *s, struct option_list *out,
                                        struct error *err);
/* Stores the values of the options that are not `given` yet, and marks them as given. The rows must come from
 * options_of. Returns false after printing a mistake. */
MUST_CHECK bool config_section_apply(const struct config_section *s, const char *verb, bool *given);
/* A check of several options names them as on a command line. If the error names one that the section has set, this
 * prepends its place in the file. */
void config_locate_error(const struct config_file *f, const char *section, struct error *err);
