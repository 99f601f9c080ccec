/* Masks documents: where a text stands says what it is. Pure. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_VALUE_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_VALUE_H

#include "history/sandbox/capsule/stand_ins.h"
#include "proto/codec/mp.h"

/* These append msgpack: a body or status of any kind, and a caller (proto/log/callers.h). */
void mask_document(struct stand_ins *s, struct mp document, struct buf *out);
void mask_caller(struct stand_ins *s, struct mp caller, struct buf *out);
/* Appends text: the name under which somebody has acted. */
void mask_user(struct stand_ins *s, struct str user, struct buf *out);

#endif
