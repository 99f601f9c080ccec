/* The lines of `logship status` about installed versions and an upgrade in progress. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

void status_put_versions(struct mp status, struct buf *out);
