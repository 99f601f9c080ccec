/* Writes regular files into a .tar.gz archive in the POSIX pax format. That takes fewer lines than a dependency on
 * libarchive, which every machine would then need. This code does no I/O. */
#pragma once

#include "base/buf.h"

#include <stdint.h>

struct tar_writer {
    struct gzip *gzip;
    int64_t time_s; /* The caller sets the time of all files. */
    struct buf out; /* The compressed bytes, which the caller may take at any time. */
};

void tar_writer_add(struct tar_writer *w, const char *path, struct str content);
/* Appends the end of the archive to w->out, which the caller then frees. */
void tar_writer_finish(struct tar_writer *w);
