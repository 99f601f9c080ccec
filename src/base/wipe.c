#include "base/wipe.h"

#include <string.h>

enum { STACK_BYTES = 64 * 1024 };

bool wipe_when_freed;
thread_local bool wipe_paused;

void buf_wipe(struct buf *b)
{
    if (b->len) explicit_bzero(b->data, b->len);
    buf_clear(b);
}

__attribute__((noinline)) void wipe_stack(void)
{
    char below[STACK_BYTES];
    explicit_bzero(below, sizeof below);
}
