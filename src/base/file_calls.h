/* The system calls for files that an administrator or a cluster setting names, such as keys, audit logs and backups. A
 * confined master cannot reach those itself, so it asks its file broker (master/broker/broker.h). In every other
 * process, these are the plain calls. The functions of files.h and text_file.h are built on them.
 *
 * Like system calls, they block, and return -1 with errno set if they fail. Any thread may make them. */
#pragma once

#include "base/str.h"

#include <stdint.h>
#include <sys/stat.h>

/* From now on, the calls for each path that `is_brokered` accepts go to the broker at this socket. Call it before any
 * thread starts. */
void file_calls_use_broker(const char *socket_path, bool (*is_brokered)(const char *path));
bool file_is_brokered(const char *path);
/* Returns the meaning of an errno that this thread has just got from the broker, or NULL for an ordinary one. */
const char *file_calls_explain(int number);

int file_stat(const char *path, struct stat *out);
MUST_CHECK int file_open_to_read(const char *path);
/* A missing file is created, so that only its owner can read it. */
int file_open_to_append(const char *path);
/* Renames a log. The caller then opens `path` again. */
int file_rotate(const char *path, const char *rotated);
int file_unlink(const char *path);
int file_mkdir(const char *path, unsigned mode);
int file_rmdir(const char *path);
int file_sync_dir(const char *path);
/* Calls `each` for the entries of a directory, except for "." and "..". The broker leaves out those that the master may
 * not use. If `each` is NULL, this only checks that the directory can be opened. */
int file_list(const char *path, void (*each)(void *ctx, const char *name), void *ctx);
/* Returns the size of the file system, and the part of it that a user other than root can still use. */
int file_space(const char *path, uint64_t *free_bytes, uint64_t *total_bytes);
/* Lets the broker do the work of files_replace. The path must be a brokered one. */
int file_replace_brokered(const char *path, struct str content, unsigned mode, bool is_durable);
