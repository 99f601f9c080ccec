/* Reads the versions and times in the objects that a cluster sends. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* Returns the number of a resourceVersion, or 0 if it has another form. */
uint64_t response_version(struct str text);
/* Returns the latest time that the object has a record of, or 0. This version cannot be older. */
int64_t response_written_ms(struct mp object);
