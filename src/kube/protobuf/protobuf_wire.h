/* Low-level access to the protobuf wire format. Fields are read in place, and written by appending to a buffer. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

enum wire_kind { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, WIRE_FIXED32 = 5 };

struct wire {
    uint64_t number; /* The field number. */
    enum wire_kind kind;
    uint64_t value;   /* The value of a varint or a fixed-size number. */
    struct str bytes; /* The content of a WIRE_BYTES field. */
};

/* Reads the next field and removes it from *rest. Returns false at the end of the message or if it is damaged. */
bool wire_next(struct str *rest, struct wire *out);
/* Returns whether all fields of the message can be read. */
bool wire_valid(struct str message);
/* Finds the last field with this number and wire kind. Returns false if there is none. */
bool wire_find(struct str message, unsigned number, enum wire_kind kind, struct wire *out);
/* Returns the bytes of the last field with this number, or an empty string if there is none. */
struct str wire_text(struct str message, unsigned number);

void wire_put_int(struct buf *out, unsigned number, int64_t value);
void wire_put_text(struct buf *out, unsigned number, struct str text);
void wire_put_double(struct buf *out, unsigned number, struct mp v);
/* Starts a nested message whose length is not known yet, and returns a mark for wire_end, which inserts the length.
 * These calls can be nested. */
size_t wire_begin(struct buf *out, unsigned number);
void wire_end(struct buf *out, size_t mark);
