/* Describes a Helm release or GitOps sync in one line. This module does no I/O. */
#pragma once

#include "client/past/condensed.h"

/* Appends the line for the changes of one release, such as "Helm release p, revision 1 to 2, by ann: image, replicas".
 * Unless `wide` is set, it names only the first few fields. */
void release_put_line(const struct mp *changes, size_t count, bool wide, struct buf *out);
/* Appends a short name for a `release` member, such as "Helm shop v2" or "Flux shop@1a2b3c4". */
void release_put_short(struct mp release, struct buf *out);
