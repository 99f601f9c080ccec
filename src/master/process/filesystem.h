/* Recognizes network filesystems. LMDB does not support them, because it relies on locks, on coherent memory maps and
 * on syncs that they do not guarantee. */
#pragma once

#include "base/str.h"

#include <stdint.h>
#include <sys/types.h>

/* Returns the type of the filesystem that holds `dir` if it is a network filesystem, and otherwise NULL. The caller
 * frees the result with mem_free. */
char *filesystem_network_type(const char *dir);
/* Does the same without I/O, given the f_type from statfs, the device from stat, and /proc/self/mountinfo. */
char *filesystem_classify(uint32_t magic, dev_t device, struct str mountinfo);
