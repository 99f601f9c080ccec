/* Parses and normalizes image names to the form that registries and runtimes use, REGISTRY/PATH:TAG or
 * REGISTRY/PATH@DIGEST. It does no I/O. */
#pragma once

#include "base/error.h"
#include "base/str.h"

/* Expands an image name to its full form, for example "busybox" to "docker.io/library/busybox:latest". The caller frees
 * *out with mem_free. The error message matches the kubelet's. */
int image_name_full(struct str name, char **out, struct error *err);
/* Returns the digest ("sha256:...") of a full name, or an empty string if it has none. */
struct str image_name_digest(const char *full);
/* Returns whether `tag`, the name of an image in the node's OCI layout, refers to the full name `full`. A tag may have
 * '_' in place of '/' or ':', so "busybox_new" also matches "busybox:new". A locally built image matches with or
 * without the prefix "localhost/" or "docker.io/". */
bool image_name_is_tag(const char *full, struct str tag);
