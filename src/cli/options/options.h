/* Options of a verb, as a table: parsing and --help both come from it. */
#ifndef LOGSHIP_CLI_OPTIONS_OPTIONS_H
#define LOGSHIP_CLI_OPTIONS_OPTIONS_H

#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>
#include <stddef.h>

/* Values are given as "--name VALUE" or "--name=VALUE", of names with one letter also as "-oVALUE". */
enum option_type {                  /* and what a row's value points to */
                   OPTION_TEXT,     /* const char * */
                   OPTION_NUMBER,   /* a number of 64 bits */
                   OPTION_UNSIGNED, /* unsigned */
                   OPTION_FLAG,     /* bool */
                   OPTION_LIST,     /* struct option_list */
                   OPTION_READER,   /* struct option_reader */
                   OPTION_ROWS, /* struct option_rows: no option, but rows that stand in this place */
};

struct option_list {
    const char **items; /* NULL-terminated */
    size_t count;
};

/* A text that has to be understood. `read` is called when all options are known, with NULL if this one
 * was not given. False: it has printed the mistake. */
struct option_reader {
    bool (*read)(const char *verb, const char *text);
    const char *text;
};

struct option_row {
    const char *name; /* "dir" */
    enum option_type type;
    void *value;
    /* For --help, as "DIR  where everything is kept": the first word stands for the value. Flags have
     * no such word. */
    const char *help;
    bool required;
};

struct option_rows {
    const struct option_row *items;
    size_t count;
};

/* Type and value of a row: a variable or member, whose type the compiler tells; or a function that reads it. */
#define OPTION_IN(v)                                                                               \
    .type = _Generic((v), const char *: OPTION_TEXT, unsigned long: OPTION_NUMBER, unsigned long long: OPTION_NUMBER, \
        unsigned: OPTION_UNSIGNED, bool: OPTION_FLAG, struct option_list: OPTION_LIST), .value = &(v)
#define OPTION_READ_BY(function)                                                                   \
    .type = OPTION_READER, .value = &(struct option_reader)                                        \
    {                                                                                              \
        .read = (function)                                                                         \
    }

void option_list_add(struct option_list *list, const char *item);
const struct option_row *options_find(struct option_rows rows, struct str name); /* or NULL */
/* The value of a text or number as it is written on a command line; NULL: not given, or 0. It stays. */
const char *option_text(const struct option_row *row);

/* The command line of another process. Its texts live until this program ends. */
struct arg_list {
    struct option_list words;
};
void arg_list_add(struct arg_list *a, const char *name, const char *value); /* value may be NULL */
void arg_list_add_number(struct arg_list *a, const char *name,
                         unsigned long long value); /* unless 0 */

/* What users call this program, for --help and messages: "logship", or "kubectl" in its plugin. */
extern const char *cli_program;

/* 0: go on. 1: help was printed, exit with 0. Negative: the mistake was printed, exit with 2.
 * Arguments that are no options are moved to argv[1..*operands]; with operands NULL there may be
 * none. */
int options_parse(const char *verb, const char *about, const struct option_row *rows, size_t count,
                  int argc, char **argv, int *operands);
#define OPTIONS_PARSE(verb, about, rows, argc, argv, operands)                                     \
    options_parse(verb, about, rows, sizeof(rows) / sizeof(rows)[0], argc, argv, operands)

/* Prints "PROGRAM VERB: text" to stderr and returns 1. */
int cli_fail(const char *verb, const struct error *err);

#endif
