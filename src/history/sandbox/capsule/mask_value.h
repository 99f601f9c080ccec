/* Masks structured documents, in which the field that holds a string indicates what the string is. These functions do
 * no I/O. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_VALUE_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_VALUE_H

#include "history/sandbox/capsule/stand_ins.h"
#include "proto/codec/mp.h"

/* These append a masked copy as msgpack. mask_document takes a body or status of any kind, and mask_caller takes a
 * caller document (proto/log/callers.h). */
void mask_document(struct stand_ins *s, struct mp document, struct buf *out);
void mask_caller(struct stand_ins *s, struct mp caller, struct buf *out);
/* Appends, as text, the masked form of a username under which someone acted. */
void mask_user(struct stand_ins *s, struct str user, struct buf *out);

#endif
