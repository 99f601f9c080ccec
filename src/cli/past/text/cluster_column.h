/* The cells that tables gain with --clusters, whose items have the members `cluster` and `orderUncertain`. This module
 * does no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "terminal/grid.h"

/* Adds a cell with the item's cluster, if it has one. */
static inline void cluster_put_cell(struct grid *g, struct mp item)
{
    struct mp cluster = mp_get(item, "cluster");
    if (cluster.type == MP_STR) grid_cell(g, GRID_BOLD, cluster.s);
}

/* Appends a mark to the item's time if it is too close to a time of another cluster to tell their order. */
static inline void cluster_mark_time(struct mp item, struct buf *time)
{
    if (mp_bool(mp_get(item, "orderUncertain"), false)) buf_putc(time, '~');
}
