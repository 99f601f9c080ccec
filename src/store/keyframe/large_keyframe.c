#include "store/keyframe/large_keyframe.h"

#include "store/keyframe/keyframe_internal.h"

#include <stdio.h>

static bool large_keyframe_stat(struct store *s, uint64_t revision, struct large_keyframe *out)
{
    mem_auto char *path = keyframe_path(s, revision);
    snprintf(out->path, sizeof out->path, "%s", path);
    return stat(path, &out->stat) == 0;
}

bool large_keyframe_find(struct store *s, uint64_t at_most, struct large_keyframe *out)
{
    mem_auto uint64_t *revisions = NULL;
    size_t n = 0;
    if (keyframe_list(s, &revisions, &n, NULL)) return false;
    while (n > 0 && revisions[n - 1] > at_most) n--;
    if (n == 0 || !large_keyframe_stat(s, revisions[n - 1], out)) return false;
    if (out->stat.st_size >= LARGE_KEYFRAME_BYTES) return true;
    /* If the file is only small because it was truncated, keyframe_open would verify the previous one. */
    struct large_keyframe previous;
    struct keyframe_trailer trailer;
    return n > 1 && large_keyframe_stat(s, revisions[n - 2], &previous) &&
           previous.stat.st_size >= LARGE_KEYFRAME_BYTES &&
           keyframe_trailer_read(out->path, &trailer, NULL) != 0;
}

bool large_keyframe_matches(const struct large_keyframe *file, const struct stat *st)
{
    return file->stat.st_ino == st->st_ino && file->stat.st_size == st->st_size &&
           file->stat.st_ctim.tv_sec == st->st_ctim.tv_sec &&
           file->stat.st_ctim.tv_nsec == st->st_ctim.tv_nsec;
}

int large_keyframe_verify(const struct large_keyframe *file, struct error *err)
{
    return keyframe_file_check(file->path, err);
}
