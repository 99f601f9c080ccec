/* Formats the description of a cluster's sites (master/sites/sites.h) for people. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

struct time_zone;

/* Appends a table of the masters of all sites, and a sentence that says which site leads. */
void sites_put_screen(struct mp sites, const struct time_zone *zone, bool colours, struct buf *out);
bool sites_master_is_ready(struct mp master);
/* Returns the master of the highest rank among those that keep lost changes and answer, or a value of type MP_END. */
struct mp sites_find_loss(struct mp sites);
