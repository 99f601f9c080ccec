/* Safely prints lines that contain text chosen by users of the cluster. */
#pragma once

#include <stdio.h>

/* Prints exactly one line, including its line break. Control characters are escaped as in base/printable.h. */
void print_line(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));
