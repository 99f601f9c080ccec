/* Verifying a large keyframe takes seconds, and freeing its blocks can take nearly as long. These functions let the
 * core thread leave both to another thread. */
#pragma once

#include "base/buf.h"
#include "store/keyframe/keyframe.h"

#include <limits.h>
#include <sys/stat.h>

enum { LARGE_KEYFRAME_BYTES = 16 << 20 };

/* Identifies one version of a keyframe's file. It does not keep the file open, which would prevent an erasure from
 * overwriting it. */
struct large_keyframe {
    char path[PATH_MAX];
    struct stat stat;
};

/* Finds the newest keyframe whose revision is at most `at_most`. Returns false if there is none, or if keyframe_open is
 * quick enough for it. */
bool large_keyframe_find(struct store *s, uint64_t at_most, struct large_keyframe *out);
bool large_keyframe_matches(const struct large_keyframe *file, const struct stat *st);
/* Reads the whole file. Any thread may call it, even after the store was closed. */
int large_keyframe_verify(const struct large_keyframe *file, struct error *err);
/* Opens a file that has been verified, and reads only its head. Returns E_BUSY if it has changed since it was found. */
int large_keyframe_open(const struct large_keyframe *file, struct keyframe **out,
                        struct error *err);

/* Works like keyframe_prune, but the blocks of large files stay allocated until large_keyframes_release(held). */
int large_keyframes_prune(struct store *s, unsigned keep, uint64_t spacing, struct buf *held,
                          struct error *err);
void large_keyframes_release(struct buf *held);
