/* Printing of lines that hold texts which users of the cluster have chosen. */
#ifndef LOGSHIP_CLI_OPTIONS_PRINT_H
#define LOGSHIP_CLI_OPTIONS_PRINT_H

#include <stdio.h>

/* Prints exactly one line, with the escapes of base/printable.h, and its line break. */
void print_line(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
