#include "history/replay/undamaged.h"

#include "store/repair.h"

enum { DAMAGED_MAX = 16 };

int undamaged_next(struct store_cursor *c, struct record *out, left_out_fn *left_out, void *ctx,
                   struct error *err)
{
    struct error own;
    if (!err) err = &own;
    for (unsigned damaged = 0;;) {
        int rc = store_cursor_next(c, out, err);
        if (rc != E_CORRUPT) return rc;
        if (store_cursor_loss(c).last)
            err->code = E_GONE;
        else if (damaged++ == DAMAGED_MAX)
            return rc;
        left_out(ctx, err);
        store_cursor_skip(c);
    }
}
