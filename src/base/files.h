/* Whole files and directories: reading them, and replacing a file so that a crash leaves either the
 * old or the new content. Calls block; any thread. */
#ifndef LOGSHIP_BASE_FILES_H
#define LOGSHIP_BASE_FILES_H

#include "base/buf.h"
#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Fills err from errno, as "cannot WHAT PATH: reason": E_FULL for a full disk, E_DENIED, E_NOTFOUND,
 * else E_IO. */
int files_errno(struct error *err, const char *what, const char *path);
bool files_is_full(int number); /* does this errno mean that there is no space? */

bool files_exists(const char *path);
/* Reads at most n bytes; E_NOTFOUND when there is no such file. */
int files_read(const char *path, void *bytes, size_t n, size_t *out_n, struct error *err);
/* Appends all of it to out and a NUL that is not counted. Also for files of /proc, which have no
 * size. */
int files_read_all(const char *path, struct buf *out, struct error *err);
/* A new file to write and then rename; -1 with errno. Others who ask for the same path wait until it is closed. */
int files_create_locked(const char *path, unsigned mode);
/* Writes PATH.tmp and renames it; several processes may do so at once. With sync, both the content and the name are
 * durable on return. */
int files_replace(const char *path, const void *bytes, size_t n, unsigned mode, bool sync,
                  struct error *err);
/* The same, durably, unless the file holds this already. */
int files_update(const char *path, struct str content, unsigned mode, struct error *err);
int files_write_at(int fd, const void *bytes, size_t n, uint64_t offset); /* 0 or -errno */
int files_remove(const char *path, struct error *err); /* 0 also when there is no such file */

int files_make_dir(const char *path, struct error *err);  /* 0 also when it exists */
int files_make_dirs(const char *path, struct error *err); /* with its parents, readable by all */
int files_sync_dir(const char *path, struct error *err);
/* The numbers N of the files "N<suffix>" in a directory, ascending; the caller frees them. */
int files_numbers(const char *dir, const char *suffix, uint64_t **out, size_t *out_count,
                  struct error *err);

#endif
