/* Writes the protobuf wire format. */
#include "kube/protobuf/protobuf_wire.h"

static void wire_put_varint(struct buf *out, uint64_t value)
{
    while (value >= 0x80) {
        buf_putc(out, (char)(value | 0x80));
        value >>= 7;
    }
    buf_putc(out, (char)value);
}

static void wire_put_tag(struct buf *out, unsigned number, unsigned kind)
{
    wire_put_varint(out, number << 3 | kind);
}

void wire_put_text(struct buf *out, unsigned number, struct str text)
{
    wire_put_tag(out, number, WIRE_BYTES);
    wire_put_varint(out, text.n);
    buf_append(out, text.p, text.n);
}

size_t wire_begin(struct buf *out, unsigned number)
{
    wire_put_tag(out, number, WIRE_BYTES);
    return out->len;
}

void wire_end(struct buf *out, size_t mark)
{
    char space[16];
    struct buf length = {.data = space, .cap = sizeof space};
    size_t n = out->len - mark;
    wire_put_varint(&length, n);
    buf_reserve(out, length.len);
    memmove(out->data + mark + length.len, out->data + mark, n);
    memcpy(out->data + mark, space, length.len);
    out->len += length.len;
}

void wire_put_double(struct buf *out, unsigned number, struct mp v)
{
    double d = v.type == MP_DOUBLE ? v.d : v.type == MP_UINT ? (double)v.u : (double)mp_i64(v, 0);
    char bytes[sizeof d];
    /* This assumes that the machine is little-endian, like the wire format. */
    memcpy(bytes, &d, sizeof d);
    wire_put_tag(out, number, WIRE_FIXED64);
    buf_append(out, bytes, sizeof bytes);
}

void wire_put_int(struct buf *out, unsigned number, int64_t value)
{
    wire_put_tag(out, number, WIRE_VARINT);
    wire_put_varint(out, (uint64_t)value);
}
