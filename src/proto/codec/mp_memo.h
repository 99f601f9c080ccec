/* Remembers where large msgpack values end, for code that passes over the same values many times.
 *
 * A container does not state its size, so skipping it visits everything in it. The steps of an update skip the same
 * unchanged lists many times, each in its own copy of the document. While a thread has a memo, mp_skip keeps a copy
 * of what was expensive to skip, and recognizes it at any address by comparing bytes, which is over ten times as fast.
 * Results never depend on the memo, and nothing outlives it.
 *
 *     mp_memo_auto struct mp_memo *memo = mp_memo_begin(size); */
#pragma once

#include "proto/codec/mp.h"

struct mp_memo;

/* Starts a memo for documents of about `size` bytes, which lasts until the end of the caller's block. Returns NULL if
 * they are too small to benefit, or if the thread already has one. */
struct mp_memo *mp_memo_begin(size_t size);
void mp_memo_end(struct mp_memo **memo);
#define mp_memo_auto __attribute__((cleanup(mp_memo_end), unused))

/* The thread's memo or NULL, and the two implementations between which mp_skip chooses by it. */
extern thread_local struct mp_memo *mp_memo_current __attribute__((tls_model("local-exec")));
bool mp_skip_with_memo(struct mp_cursor *c, uint64_t values);
bool mp_skip_each(struct mp_cursor *c, uint64_t left);
