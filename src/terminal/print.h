/* Safely prints lines that contain text chosen by users of the cluster. */
#pragma once

#include "proto/codec/mp.h"

#include <stdio.h>

/* Prints exactly one line, including its line break. Control characters are escaped as in base/printable.h. */
void print_line(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Shows the document as indented JSON or as YAML, through the pager. */
void print_document(struct mp document, bool as_yaml);
