/* The directory in which envtest looks for its programs. `etcd` and `kube-apiserver` are links to this program, which
 * recognizes those names (cli/main.c). */
#pragma once

#include "base/error.h"

/* Fills `dir`, or a directory in the user's cache if it is NULL, and returns its absolute path in *out, which the
 * caller frees with mem_free. Several processes may do so at once, while tests are running. */
MUST_CHECK int envtest_assets_make(const char *dir, char **out, struct error *err);
