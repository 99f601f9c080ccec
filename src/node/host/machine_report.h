/* Describes this machine for a support bundle, as text. What cannot be read is named in the text. The functions
 * block. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* Appends the operating system, the CPUs, the memory, the limits of this process and the mounts. */
void machine_report_put_system(struct buf *out);
/* Appends the mounts in the text of /proc/self/mountinfo, without the options of their file systems, which may hold
 * credentials. It does no I/O. */
void machine_report_put_mounts(struct str mountinfo, struct buf *out);
/* Appends the size of the directory's file system, and the names and sizes of its files. */
void machine_report_put_files(const char *dir, struct buf *out);
