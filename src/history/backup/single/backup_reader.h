/* Reads a backup from a master's store as a stream of frames. A backup_writer (backup_writer.h) consumes the stream,
 * either over HTTP or in the same process.
 *
 * Each frame is a 4-byte little-endian length followed by its payload. The frames are, in order:
 *
 *   1. A backup_info, as JSON.
 *   2. The keyframe that precedes the first entry, as CHUNK frames. It is omitted if the whole log is sent.
 *   3. With backup_reader_open_with_holes, for each final hole in the log, a FETCH frame with the entry before it,
 *      its last entry and the hash chain value there. The first keyframe after the hole follows, unless it is also the
 *      first one after the next hole.
 *   4. All other entries up to the one that the backup_info names, as RECORDS frames (raft/wire/wire.h).
 *
 * The store may be written concurrently. Any thread may use a reader, but only one at a time. */
#pragma once

#include "history/backup/single/backup_info.h"
#include "store/store.h"

enum { BACKUP_FRAME_MAX = 16 << 20 };

struct backup_reader;
struct keyframe_meta;
/* Opens a reader. `info` holds what the caller knows about the backup. info->index is the last entry to read and must
 * be committed. The reader looks up that entry's term and hash chain itself, except if the index belongs to a keyframe
 * beyond the end of the log, as on a follower that received the keyframe first. In that case, the caller must supply
 * them, and only the keyframe is read.
 *
 * The backup starts with the newest keyframe at or before the revision `since`, so that it covers the history from that
 * revision on. If `since` is 0, it starts as early as possible. */
int backup_reader_open(struct backup_reader **out, struct store *s, const struct backup_info *info,
                       uint64_t since, struct error *err);
/* That backup begins after the last final hole. This function keeps the history before holes too, if each has its
 * keyframe. Release 0.4.0 and older cannot read the result then. */
int backup_reader_open_with_holes(struct backup_reader **out, struct store *s,
                                  const struct backup_info *info, uint64_t since,
                                  struct error *err);
/* Returns whether the backup lacks history of the log because of a hole. */
bool backup_reader_skips_history(const struct backup_reader *r);
/* Makes the reader compress its CHUNK and RECORDS frames (raft/wire/compressed_frame.h), which then hold more each. */
void backup_reader_compress(struct backup_reader *r);
/* Returns the complete description of the backup. */
const struct backup_info *backup_reader_info(const struct backup_reader *r);
/* Returns the state with which the backup starts, or NULL if it has the whole log. Call it before the first frame. */
const struct keyframe_meta *backup_reader_start(const struct backup_reader *r);
/* Appends the next frame to `out`. Keyframes and entries are split into frames of roughly 256 KiB. Returns E_NOTFOUND
 * after the last frame. */
int backup_reader_next(struct backup_reader *r, struct buf *out, struct error *err);
/* Returns the index of the next entry, or 0 while other frames remain before the entries. */
uint64_t backup_reader_next_index(const struct backup_reader *r);
void backup_reader_close(struct backup_reader *r);

/* Appends one RECORDS frame, without its length, with about `bytes` of the entries from *next to `last`, and advances
 * *next. The cursor must be at *next. Unless `expanded_max` is 0, the frame also ends once the entries would have that
 * size without deltas. A frame ends at a final hole, and the next one begins after it. */
int backup_put_records(struct store_cursor *cursor, uint64_t *next, uint64_t last, size_t bytes,
                       size_t expanded_max, struct buf *out, struct error *err);
