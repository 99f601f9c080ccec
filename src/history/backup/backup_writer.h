/* Writes a backup from the frames of a backup_reader. It is checked as it is written: every entry by
 * the hash chain, and the state by folding the whole log.
 *
 * All goes to a directory beside the wanted one (PATH.partial), which gets its name when it is whole
 * and on the disk. So PATH is a complete backup or does not exist, whatever happens, and a failed
 * attempt is replaced by the next one. Any thread, one user per handle. */
#ifndef LOGSHIP_HISTORY_BACKUP_BACKUP_WRITER_H
#define LOGSHIP_HISTORY_BACKUP_BACKUP_WRITER_H

#include "history/backup/backup_info.h"

struct backup_writer;
/* E_EXISTS: the path is taken. */
int backup_writer_open(struct backup_writer **out, const char *path, struct error *err);
/* The next bytes of the stream, cut anywhere. */
int backup_writer_take(struct backup_writer *w, const void *bytes, size_t n, struct error *err);
/* The stream has ended. E_CORRUPT: it was cut short, or is not what the source says. Frees the
 * writer in any case; after a failure nothing is left. */
int backup_writer_finish(struct backup_writer *w, struct backup_info *out, struct error *err);
void backup_writer_abandon(struct backup_writer *w);

#endif
