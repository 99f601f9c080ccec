/* Overwriting memory that has held objects, so that values which are erased from the log (history/erasure) leave the
 * memory of a master too.
 *
 *   what is freed                 is overwritten by free() itself, also that of libraries (wiping_free.c)
 *   buffers that are used again   are emptied with buf_wipe
 *   caches and stacks             are dropped after an erasure, and overwritten by their threads */
#ifndef LOGSHIP_BASE_WIPE_H
#define LOGSHIP_BASE_WIPE_H

#include "base/buf.h"

#include <stdbool.h>

/* Set by a master before it starts threads. Other programs do not pay for it. */
extern bool wipe_when_freed;
/* While true, free() on this thread overwrites nothing. For calls that free no values, or only encrypted ones. */
extern _Thread_local bool wipe_paused;

void buf_wipe(struct buf *b); /* buf_clear, which overwrites the content */
/* What the calls of the caller have left behind on this thread's stack. In an event loop it belongs in a timer: the
 * frame of libuv's poll is large, and mostly keeps what was there before. */
void wipe_stack(void);

#endif
