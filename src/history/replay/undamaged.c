#include "history/replay/undamaged.h"

enum { DAMAGED_MAX = 16 };

int undamaged_next(struct store_cursor *c, struct record *out, left_out_fn *left_out, void *ctx,
                   struct error *err)
{
    struct error own;
    if (!err) err = &own;
    for (unsigned damaged = 0;; damaged++) {
        int rc = store_cursor_next(c, out, err);
        if (rc != E_CORRUPT || damaged == DAMAGED_MAX) return rc;
        left_out(ctx, err);
        store_cursor_skip(c);
    }
}
