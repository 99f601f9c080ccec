/* The directory of a backup, or of a new master, while it is written: it gets its name when it is
 * whole. Apart from single files it has the two folders of a store (store/store.h). */
#ifndef LOGSHIP_HISTORY_BACKUP_BACKUP_FOLDER_H
#define LOGSHIP_HISTORY_BACKUP_BACKUP_FOLDER_H

#include "base/error.h"

/* E_EXISTS: the path is taken, other than by an empty directory. Nothing is ever overwritten. */
int folder_check_free(const char *path, struct error *err);
/* Removes what an earlier attempt has left. 0 also when there is nothing. E_LOCKED: a process is
 * writing it. E_EXISTS: it is not the directory of a store; nothing was removed. */
int folder_discard(const char *path, struct error *err);
int folder_clone(const char *from, const char *to, struct error *err);
/* Makes all of it durable and renames it to `path`, which must be free. */
int folder_publish(const char *partial, const char *path, struct error *err);

#endif
