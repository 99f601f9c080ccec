/* Reads and writes WebSocket frames (RFC 6455) on the server side. The reader returns the payload of a message in
 * pieces as it arrives, so it does not have to buffer messages, however long they are. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

enum websocket_opcode {
    WEBSOCKET_CONTINUATION = 0,
    WEBSOCKET_TEXT = 1,
    WEBSOCKET_BINARY = 2,
    WEBSOCKET_CLOSE = 8,
    WEBSOCKET_PING = 9,
    WEBSOCKET_PONG = 10,
};
enum { WEBSOCKET_CLOSE_NORMAL = 1000, WEBSOCKET_CLOSE_PROTOCOL_ERROR = 1002 };
enum { WEBSOCKET_HEADER_MAX = 14, WEBSOCKET_CONTROL_MAX = 125 };

/* The state of a frame parser. Initialize it with zeros. */
struct websocket_reader {
    unsigned char header[WEBSOCKET_HEADER_MAX]; /* The header bytes of the current frame. */
    unsigned header_n;
    /* The length of the current frame's payload, and the number of payload bytes read so far. */
    uint64_t length, offset;
    /* A fragmented message has started, and its final frame has not started yet. */
    bool in_message;
    char control[WEBSOCKET_CONTROL_MAX];
};

enum websocket_event_type {
    WEBSOCKET_NEEDS_MORE, /* All input has been consumed without producing an event. */
    WEBSOCKET_GOT_DATA,   /* The payload is part of a message, and may be empty. */
    WEBSOCKET_GOT_PING,
    WEBSOCKET_GOT_CLOSE,
    /* The input violates the protocol, and the reader must not be used again. */
    WEBSOCKET_MALFORMED,
};
struct websocket_event {
    enum websocket_event_type type;
    /* The unmasked payload, which is valid until the next call of websocket_read. */
    struct str payload;
    bool ends_message;
    int close_code;
};

/* Consumes bytes from *input until the next event. Message payload is unmasked into `scratch`, or skipped if `scratch`
 * is NULL. */
struct websocket_event websocket_read(struct websocket_reader *r, struct str *input,
                                      struct buf *scratch);

/* Appends the header of an unfragmented frame. The caller appends `length` bytes of payload. */
void websocket_put_header(enum websocket_opcode opcode, size_t length, struct buf *out);
void websocket_put_frame(enum websocket_opcode opcode, struct str payload, struct buf *out);
void websocket_put_close(int code, struct buf *out);
