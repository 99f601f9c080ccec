/* Reads a backup out of a master's store, as a stream of frames for backup_writer.h: over HTTP, or
 * within a process.
 *
 *   frame = length (4 bytes, little-endian), then
 *     the first one: a backup_info, as JSON
 *     then, unless the log goes from the first entry on: the keyframe before it, as CHUNK frames
 *     then all entries up to the one that the backup_info names, as RECORDS frames (raft/wire/wire.h)
 *
 * The store may be written meanwhile. Any thread, one user per handle. */
#ifndef LOGSHIP_HISTORY_BACKUP_BACKUP_READER_H
#define LOGSHIP_HISTORY_BACKUP_BACKUP_READER_H

#include "history/backup/backup_info.h"
#include "store/store.h"

enum { BACKUP_FRAME_MAX = 16 << 20 };

struct backup_reader;
/* `info` says what the caller knows; info->index is the last entry to read, which must be committed,
 * and its term and chain are filled in here. Only a keyframe that lies beyond the log (a follower
 * gets it first) needs them from the caller, and is then all that is read. `since`: begin with the
 * newest state that is kept from this revision or before, so that the past from there on can be
 * shown. 0: with the first one. */
int backup_reader_open(struct backup_reader **out, struct store *s, const struct backup_info *info,
                       uint64_t since, struct error *err);
/* Appends the next frame, of some 100 KiB. E_NOTFOUND: that was all. */
int backup_reader_next(struct backup_reader *r, struct buf *out, struct error *err);
void backup_reader_close(struct backup_reader *r);

#endif
