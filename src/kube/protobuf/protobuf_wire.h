/* The protobuf wire format: fields are read in place, and appended to a buffer. */
#ifndef LOGSHIP_KUBE_PROTOBUF_PROTOBUF_WIRE_H
#define LOGSHIP_KUBE_PROTOBUF_PROTOBUF_WIRE_H

#include "base/buf.h"
#include "proto/codec/mp.h"

enum wire_kind { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, WIRE_FIXED32 = 5 };

struct wire {
    uint64_t number; /* of the field */
    enum wire_kind kind;
    uint64_t value;   /* of a varint or a fixed-size number */
    struct str bytes; /* of WIRE_BYTES */
};

/* Cuts one field off *rest; false at the end or on damage. */
bool wire_next(struct str *rest, struct wire *out);
bool wire_valid(struct str message); /* all its fields can be read */
/* The last field with this number and kind. False: there is none. */
bool wire_find(struct str message, unsigned number, enum wire_kind kind, struct wire *out);
struct str wire_text(struct str message, unsigned number); /* empty if there is none */

void wire_put_int(struct buf *out, unsigned number, int64_t value);
void wire_put_text(struct buf *out, unsigned number, struct str text);
void wire_put_double(struct buf *out, unsigned number, struct mp v);
/* A message whose length is not known yet: wire_end writes it. Marks can nest. */
size_t wire_begin(struct buf *out, unsigned number);
void wire_end(struct buf *out, size_t mark);

#endif
