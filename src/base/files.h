/* Helpers for whole files and directories: reading them, and replacing a file so that a crash leaves either the old or
 * the new content. The calls block. Any thread may make them. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Fills err from errno with the message "cannot WHAT PATH: reason". Returns E_FULL for a full disk, E_DENIED for
 * missing permissions or a read-only file system, E_NOTFOUND for a missing file, and E_IO otherwise. */
int files_errno(struct error *err, const char *what, const char *path);
/* Returns whether this errno value means that there is no space left. */
bool files_is_full(int number);

bool files_exists(const char *path);
/* Reads at most n bytes of the file and stores their count in *out_n. Returns E_NOTFOUND if the file does not exist. */
MUST_CHECK int files_read(const char *path, void *bytes, size_t n, size_t *out_n,
                          struct error *err);
/* Appends the whole file to `out`, followed by a NUL that is not counted in the length. This also works for files in
 * /proc, which report no size. */
MUST_CHECK int files_read_all(const char *path, struct buf *out, struct error *err);
/* Creates and locks a new file, which the caller writes and then renames. Other callers with the same path wait until
 * the descriptor is closed. Returns the descriptor, or -1 with errno set. */
int files_create_locked(const char *path, unsigned mode);
/* Replaces the file atomically by writing PATH.tmp and renaming it. Several processes may do so concurrently. If `sync`
 * is true, both the content and the name are durable on return. */
int files_replace(const char *path, const void *bytes, size_t n, unsigned mode, bool sync,
                  struct error *err);
/* Replaces the file atomically and durably, unless it already has this content. */
int files_update(const char *path, struct str content, unsigned mode, struct error *err);
/* Writes all n bytes at the offset. Returns 0 on success, or a negated errno value. */
int files_write_at(int fd, const void *bytes, size_t n, uint64_t offset);
/* Removes the file. A file that does not exist is not an error. */
int files_remove(const char *path, struct error *err);

/* Creates a directory that only its owner can access. An existing directory is not an error. */
int files_make_dir(const char *path, struct error *err);
/* Creates a directory and its missing parents, readable by everyone. */
int files_make_dirs(const char *path, struct error *err);
int files_sync_dir(const char *path, struct error *err);
/* Returns the numbers N of all files named "N<suffix>" in the directory, in ascending order. The caller frees *out with
 * mem_free. */
int files_numbers(const char *dir, const char *suffix, uint64_t **out, size_t *out_count,
                  struct error *err);
