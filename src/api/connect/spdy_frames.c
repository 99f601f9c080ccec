#include "api/connect/spdy_frames.h"

enum {
    CONTROL = 0x80, /* This bit of the first byte marks a control frame. */
    VERSION = 3,
    SYN_STREAM = 1,
    SYN_REPLY = 2,
    RST_STREAM = 3,
    PING = 6,
    FLAG_FIN = 1,
    LENGTH_MAX = 0xffffff,
};

/* --- writing --- */

static void put_u32(uint32_t value, struct buf *out)
{
    for (int shift = 24; shift >= 0; shift -= 8) buf_putc(out, (char)(value >> shift));
}

static void put_control(unsigned type, struct str payload, struct buf *out)
{
    put_u32((uint32_t)CONTROL << 24 | VERSION << 16 | type, out);
    put_u32((uint32_t)payload.n, out);
    buf_append(out, payload.p, payload.n);
}

/* Appends an uncompressed DEFLATE block (RFC 1951, 3.2.4). */
static void put_stored_block(struct str bytes, struct buf *out)
{
    const char start[] = {0, (char)bytes.n, (char)(bytes.n >> 8), (char)~bytes.n,
                          (char)(~bytes.n >> 8)};
    buf_append(out, start, sizeof start);
    buf_append(out, bytes.p, bytes.n);
}

/* The header blocks of all streams form one zlib stream, which identifies SPDY's dictionary by its checksum.
 * Uncompressed blocks never refer to the dictionary, so neither the dictionary nor a compressor is needed. The final
 * empty block makes the receiver flush what it has decoded. */
void spdy_put_open(uint32_t id, struct str name, struct str value, struct buf *out)
{
    static const char zlib_header[] = "\x78\xbb\xe3\xc6\xa7\xc2";
    buf_auto struct buf headers = BUF_INIT, payload = BUF_INIT;
    put_u32(1, &headers);
    put_u32((uint32_t)name.n, &headers);
    buf_append(&headers, name.p, name.n);
    put_u32((uint32_t)value.n, &headers);
    buf_append(&headers, value.p, value.n);
    put_u32(id, &payload);
    put_u32(0, &payload);            /* There is no associated stream. */
    buf_append(&payload, "\0\0", 2); /* The priority and the slot are both 0. */
    if (id == 1) buf_puts(&payload, zlib_header);
    put_stored_block(buf_str(&headers), &payload);
    put_stored_block(STR(""), &payload);
    put_control(SYN_STREAM, buf_str(&payload), out);
}

void spdy_put_data(uint32_t id, struct str data, struct buf *out)
{
    while (data.n) {
        size_t n = data.n < LENGTH_MAX ? data.n : LENGTH_MAX;
        put_u32(id, out);
        put_u32((uint32_t)n, out);
        buf_append(out, data.p, n);
        data = (struct str){data.p + n, data.n - n};
    }
}

void spdy_put_end(uint32_t id, struct buf *out)
{
    put_u32(id, out);
    put_u32((uint32_t)FLAG_FIN << 24, out);
}

void spdy_put_ping(uint32_t id, struct buf *out)
{
    buf_auto struct buf payload = BUF_INIT;
    put_u32(id, &payload);
    put_control(PING, buf_str(&payload), out);
}

/* --- reading --- */

static uint32_t get_u32(const unsigned char *b)
{
    return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
}

static struct str take(struct str *input, size_t most)
{
    struct str taken = {input->p, input->n < most ? input->n : most};
    input->p += taken.n;
    input->n -= taken.n;
    return taken;
}

/* Copies bytes into `start` until it holds `size` of them. */
static void keep(struct spdy_reader *r, struct str bytes, unsigned size)
{
    struct str kept = take(&bytes, size - r->start_n);
    memcpy(r->start + r->start_n, kept.p, kept.n);
    r->start_n += (unsigned)kept.n;
}

/* Returns the event for a complete control frame. SETTINGS, WINDOW_UPDATE and HEADERS frames produce no event. Neither
 * does GOAWAY, because open streams continue after it. */
static struct spdy_event control_event(const struct spdy_reader *r)
{
    uint32_t first = get_u32(r->start), type = first & 0xffff;
    if ((first >> 16 & 0x7fff) != VERSION || r->start_n < sizeof r->start)
        return (struct spdy_event){.type = SPDY_MALFORMED};
    uint32_t id = get_u32(r->start + SPDY_HEADER);
    if (type == PING) return (struct spdy_event){.type = SPDY_GOT_PING, .id = id};
    if (type == RST_STREAM) return (struct spdy_event){.type = SPDY_GOT_RESET, .id = id};
    if (type == SYN_REPLY && r->start[4] & FLAG_FIN)
        return (struct spdy_event){.type = SPDY_GOT_DATA, .id = id, .ends_stream = true};
    return (struct spdy_event){0};
}

static struct spdy_event read_payload(struct spdy_reader *r, struct str *input)
{
    struct str bytes = take(input, r->left);
    struct spdy_event event = {0};
    r->left -= (uint32_t)bytes.n;
    if (r->start[0] & CONTROL) {
        keep(r, bytes, sizeof r->start);
        if (!r->left) event = control_event(r);
    } else {
        event = (struct spdy_event){.type = SPDY_GOT_DATA,
                                    .id = get_u32(r->start),
                                    .data = bytes,
                                    .ends_stream = !r->left && r->start[4] & FLAG_FIN};
    }
    if (!r->left) r->start_n = 0;
    return event;
}

struct spdy_event spdy_read(struct spdy_reader *r, struct str *input)
{
    struct spdy_event event = {0};
    while (input->n && event.type == SPDY_NEEDS_MORE) {
        if (r->start_n < SPDY_HEADER) {
            keep(r, take(input, SPDY_HEADER - r->start_n), SPDY_HEADER);
            if (r->start_n < SPDY_HEADER) break;
            r->left = get_u32(r->start + 4) & LENGTH_MAX;
        }
        event = read_payload(r, input);
    }
    return event;
}
