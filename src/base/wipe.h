/* Overwrites memory that has held objects, so that values that are erased from the log (history/erasure) also disappear
 * from a master's memory.
 *
 *   - Freed memory, including that of libraries, is overwritten by free() itself (wiping_free.c).
 *   - Buffers that are reused are emptied with buf_wipe.
 *   - After an erasure, each thread drops its caches and overwrites its stack. */
#pragma once

#include "base/buf.h"

/* Makes free() overwrite memory. A master sets it before starting any threads. Other programs leave it unset and avoid
 * the cost. */
extern bool wipe_when_freed;
/* While this is true, free() overwrites nothing on this thread. Set it around calls that free no object values, or only
 * encrypted ones. */
extern thread_local bool wipe_paused;

/* Empties the buffer like buf_clear, but overwrites its contents first. */
void buf_wipe(struct buf *b);
/* Overwrites the data that earlier calls have left on this thread's stack, below the caller's frame. In an event loop,
 * call it from a timer rather than an I/O callback, because the stack frame of libuv's poll function is large and
 * mostly retains old data. */
void wipe_stack(void);
