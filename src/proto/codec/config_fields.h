/* Checks the field names and types of a parsed configuration file, such as an audit policy. This code does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

enum config_type { CONFIG_TEXT, CONFIG_TEXTS, CONFIG_FLAG, CONFIG_ITEMS, CONFIG_ANY };

struct config_field {
    const char *name; /* A NULL name ends a table. */
    enum config_type type;
};

/* Returns E_INVALID unless `map` is a map in which each field is in the table, and is either null or of the right type.
 * `where` is the path of the map followed by a dot, or "" at the top level. */
int config_check_fields(struct mp map, const struct config_field *fields, const char *where,
                        struct error *err);
