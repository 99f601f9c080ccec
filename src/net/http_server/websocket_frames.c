#include "net/http_server/websocket_frames.h"

enum {
    /* FINAL, RESERVED, OPCODE and CONTROL are bit masks for the first byte of a frame. */
    FINAL = 0x80,
    RESERVED = 0x70,
    OPCODE = 0x0f,
    CONTROL = 0x08,
    MASKED = 0x80, /* The bit in the second byte that marks a masked payload. */
    MASK_BYTES = 4,
    LENGTH_IN_TWO_BYTES = 126,
    LENGTH_IN_EIGHT_BYTES = 127,
};

/* --- writing --- */

void websocket_put_header(enum websocket_opcode opcode, size_t length, struct buf *out)
{
    int size = length < LENGTH_IN_TWO_BYTES ? 0 : length <= UINT16_MAX ? 2 : 8;
    int second = size == 0 ? (int)length : size == 2 ? LENGTH_IN_TWO_BYTES : LENGTH_IN_EIGHT_BYTES;
    buf_putc(out, (char)(FINAL | opcode));
    buf_putc(out, (char)second);
    while (size--) buf_putc(out, (char)((uint64_t)length >> (8 * size)));
}

void websocket_put_frame(enum websocket_opcode opcode, struct str payload, struct buf *out)
{
    websocket_put_header(opcode, payload.n, out);
    buf_append(out, payload.p, payload.n);
}

void websocket_put_close(int code, struct buf *out)
{
    const char bytes[] = {(char)(code >> 8), (char)(code & 255)};
    websocket_put_frame(WEBSOCKET_CLOSE, (struct str){bytes, sizeof bytes}, out);
}

/* --- reading --- */

/* Returns the size of the extended length field that follows the first two header bytes. */
static unsigned length_size(const struct websocket_reader *r)
{
    unsigned length = r->header[1] & ~MASKED;
    return length == LENGTH_IN_TWO_BYTES ? 2 : length == LENGTH_IN_EIGHT_BYTES ? 8 : 0;
}

static bool has_header(const struct websocket_reader *r)
{
    return r->header_n >= 2 &&
           r->header_n == 2 + length_size(r) + (r->header[1] & MASKED ? MASK_BYTES : 0);
}

/* Decodes a frame header that has just become complete. Returns false if it violates the protocol. */
static bool begin_frame(struct websocket_reader *r)
{
    unsigned size = length_size(r), opcode = r->header[0] & OPCODE;
    bool final = r->header[0] & FINAL;
    r->length = size ? 0 : r->header[1] & ~MASKED;
    for (unsigned i = 0; i < size; i++) r->length = r->length << 8 | r->header[2 + i];
    r->offset = 0;
    if (r->header[0] & RESERVED || !(r->header[1] & MASKED)) return false;
    if (opcode & CONTROL)
        return opcode <= WEBSOCKET_PONG && final && r->length <= WEBSOCKET_CONTROL_MAX;
    bool in_order = (opcode == WEBSOCKET_CONTINUATION) == r->in_message;
    r->in_message = !final;
    return opcode <= WEBSOCKET_BINARY && in_order;
}

/* Consumes `n` payload bytes from the input, and unmasks them into `to` unless that is NULL. */
static void take_payload(struct websocket_reader *r, struct str *input, size_t n, char *to)
{
    const unsigned char *mask = r->header + r->header_n - MASK_BYTES;
    for (size_t i = 0; to && i < n; i++)
        to[i] = (char)((unsigned char)input->p[i] ^ mask[(r->offset + i) % MASK_BYTES]);
    input->p += n;
    input->n -= n;
    r->offset += n;
    if (r->offset == r->length) r->header_n = 0;
}

static struct websocket_event read_data(struct websocket_reader *r, struct str *input, size_t n,
                                        struct buf *scratch)
{
    if (scratch) buf_clear(scratch);
    char *to = scratch ? buf_reserve(scratch, n + 1) : NULL;
    take_payload(r, input, n, to);
    return (struct websocket_event){.type = WEBSOCKET_GOT_DATA,
                                    .payload = {to, to ? n : 0},
                                    .ends_message = !r->header_n && !r->in_message};
}

/* Reads the payload of a control frame. A pong or an incomplete frame produces no event. */
static struct websocket_event read_control(struct websocket_reader *r, struct str *input, size_t n)
{
    unsigned opcode = r->header[0] & OPCODE;
    take_payload(r, input, n, r->control + r->offset);
    if (r->header_n || opcode == WEBSOCKET_PONG) return (struct websocket_event){0};
    if (opcode == WEBSOCKET_PING)
        return (struct websocket_event){.type = WEBSOCKET_GOT_PING,
                                        .payload = {r->control, (size_t)r->length}};
    const unsigned char *code = (const unsigned char *)r->control;
    return (struct websocket_event){.type = WEBSOCKET_GOT_CLOSE,
                                    .close_code = r->length >= 2 ? code[0] << 8 | code[1]
                                                                 : WEBSOCKET_CLOSE_NORMAL};
}

struct websocket_event websocket_read(struct websocket_reader *r, struct str *input,
                                      struct buf *scratch)
{
    struct websocket_event event = {0};
    while (input->n && event.type == WEBSOCKET_NEEDS_MORE) {
        if (!has_header(r)) {
            r->header[r->header_n++] = (unsigned char)*input->p++;
            input->n--;
            if (!has_header(r)) continue;
            if (!begin_frame(r)) return (struct websocket_event){.type = WEBSOCKET_MALFORMED};
        }
        uint64_t left = r->length - r->offset;
        size_t n = input->n < left ? input->n : (size_t)left;
        event =
            r->header[0] & CONTROL ? read_control(r, input, n) : read_data(r, input, n, scratch);
    }
    return event;
}
