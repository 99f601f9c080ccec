/* The store remembers each small file of its directory, such as `slots` or `identity`, as it has last written it or as
 * a reader has first accepted it. A file that still has these bytes will therefore be accepted by the next start, and
 * one that does not can be written again. */
#pragma once

#include "base/error.h"

struct store;

/* Writes each small file again that is missing or has changed. Returns an error if that fails, or if the next
 * store_open could not open the directory for writing. It does nothing if the whole directory is gone
 * (store_has_its_dir). Any thread may call it. */
int store_restore_files(struct store *s, struct error *err);
/* Exempts a file that no start needs, and that an operator may delete on purpose. */
void store_allow_deletion(struct store *s, const char *name);
