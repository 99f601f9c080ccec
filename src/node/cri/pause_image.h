/* The pause image, whose process (tools/pause.c) holds a pod's namespaces. It is a tar archive of an OCI layout that
 * the build embeds, so that nodes do not need a registry for it. */
#pragma once

#include <stddef.h>

/* The name has the form "localhost/logship-pause:DIGEST". */
extern const char pause_image_name[];
extern const unsigned char pause_image[];
extern const size_t pause_image_size;
