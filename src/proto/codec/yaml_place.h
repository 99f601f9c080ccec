/* Finds the line of a field in a manifest. This code does no I/O. */
#pragma once

#include "base/str.h"

struct yaml_place {
    const char *file;
    struct str text; /* The document, which yaml_parse_source must have accepted. */
    size_t skipped;  /* The number of lines of the file that precede it. */
    /* The manifest's position among those of a List, counted from 1 and through nested Lists, or 0. */
    unsigned item;
    struct str lead; /* What lies between it and the previous document, such as comments. */
};

/* Returns the line of the field or, if the manifest lacks it, of what would contain it. `path` has steps such as
 * `.spec`, `[0]`, `[name=web]` and `["a.b"]`. */
size_t yaml_place_line(const struct yaml_place *place, struct str path);
