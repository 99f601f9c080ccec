/* Finds an OCI runtime (runc, crun) that works on this machine, by running an empty container. */
#pragma once

#include "base/error.h"

/* Finds a working OCI runtime, which takes a fraction of a second. `wanted` is the name or path of a program, or NULL
 * for the first of runc and crun that works. `dir` is used for temporary files. On success, *path is the program's path
 * and *describe is its name and version, such as "runc://1.1.5". The caller frees both with mem_free. */
int runtime_find(const char *wanted, const char *dir, char **path, char **describe,
                 struct error *err);
