#include "driver.h"

enum { VARINT = 0, BYTES = 2 };

static uint64_t take_varint(struct str *rest)
{
    uint64_t value = 0;
    for (unsigned shift = 0; rest->n && shift < 64; shift += 7) {
        unsigned char byte = (unsigned char)*rest->p++;
        rest->n--;
        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) break;
    }
    return value;
}

struct str field_at(struct str rest, unsigned number, unsigned index)
{
    while (rest.n) {
        uint64_t tag = take_varint(&rest);
        struct str value = rest;
        uint64_t n = take_varint(&rest);
        if ((tag & 7) == BYTES && n <= rest.n) {
            value = (struct str){rest.p, n};
            rest = (struct str){rest.p + n, rest.n - n};
        } else if ((tag & 7) != VARINT) {
            break;
        }
        if (tag >> 3 == number && index-- == 0) return value;
    }
    return (struct str){0};
}

uint64_t field_number(struct str message, unsigned number)
{
    struct str value = field(message, number);
    return take_varint(&value);
}

char *field_text(struct call *c, unsigned number)
{
    struct str value = field(c->request, number);
    return arena_text(c->arena, value.n ? value : STR(""));
}

struct str map_value(struct str message, unsigned number, const char *key)
{
    struct str entry;
    for (unsigned i = 0; (entry = field_at(message, number, i)).p; i++)
        if (str_is(field(entry, 1), key)) return field(entry, 2);
    return (struct str){0};
}

static void put_varint(struct buf *b, uint64_t value)
{
    for (; value >= 0x80; value >>= 7) buf_putc(b, (char)(value | 0x80));
    buf_putc(b, (char)value);
}

void put_number(struct buf *b, unsigned number, uint64_t value)
{
    put_varint(b, number << 3 | VARINT);
    put_varint(b, value);
}

void put_bytes(struct buf *b, unsigned number, struct str bytes)
{
    put_varint(b, number << 3 | BYTES);
    put_varint(b, bytes.n);
    if (bytes.n) buf_append(b, bytes.p, bytes.n);
}

void put_message(struct buf *b, unsigned number, struct buf *message)
{
    put_bytes(b, number, buf_str(message));
    buf_free(message);
    *message = (struct buf){0};
}

void put_entry(struct buf *b, unsigned number, const char *key, const char *value)
{
    struct buf entry = {0};
    put_bytes(&entry, 1, str_of(key));
    put_bytes(&entry, 2, str_of(value));
    put_message(b, number, &entry);
}
