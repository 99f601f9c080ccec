/* Reads manifests as `kubectl apply -f` does: from files and directories, with multiple documents per file and with
 * Lists. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/codec/yaml_place.h"

/* A callback that receives one object of a manifest. It returns 0 to continue. */
typedef int manifest_fn(void *ctx, const struct yaml_place *place, struct mp object,
                        struct error *err);

/* Calls `fn` for each object in the text, and for each item of a List. The place and its text are valid only during the
 * call. This function does no I/O. */
MUST_CHECK int manifests_parse(const char *file, struct str text, manifest_fn *fn, void *ctx,
                               struct error *err);
/* Calls `fn` for each object in `path`, which is a file, a directory, a glob pattern, or "-" for standard input. In a
 * directory, the .yaml, .yml and .json files are read, including those in subdirectories if `recursive` is set. */
MUST_CHECK int manifests_read(const char *path, bool recursive, manifest_fn *fn, void *ctx,
                              struct error *err);
