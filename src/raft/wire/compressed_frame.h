/* Compresses history on its way to a master that is far behind, to a standby master or to a backup. These functions do
 * no I/O, and any thread may call them.
 *
 * A compressed frame is the msgpack array [WIRE_COMPRESSED, bin]. The bin is a zstd frame that holds the original bytes
 * in the encoding of columns.h, with a row for each entry. The receiver gets exactly those bytes back, and validates
 * them like any others. Frames do not depend on each other, so they may be lost or reordered. */
#pragma once

#include "raft/wire/wire.h"

enum { WIRE_COMPRESSED = WIRE_RECORDS + 1 };

/* Replaces the bytes in `frame` with a compressed frame and returns true, unless they are few or would not shrink. They
 * need not be a frame of wire.h. It takes several milliseconds for each MiB, so do not call it on the core thread. */
bool frame_compress(struct buf *frame);
/* Appends the original bytes. Returns E_INVALID if the frame is malformed, or if they exceed WIRE_FRAME_MAX. */
MUST_CHECK int frame_expand(struct str frame, struct buf *out, struct error *err);
/* Works like wire_read, but also accepts a compressed frame. The result then points into `space`. */
MUST_CHECK int frame_read(struct str frame, struct buf *space, struct wire *out, struct error *err);
