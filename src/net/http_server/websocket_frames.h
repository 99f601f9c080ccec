/* The frames of a WebSocket (RFC 6455) as a server reads and writes them. The reader hands out the
 * payload of messages as it arrives, so it needs no memory for them, however long they are. Pure. */
#ifndef LOGSHIP_NET_HTTP_SERVER_WEBSOCKET_FRAMES_H
#define LOGSHIP_NET_HTTP_SERVER_WEBSOCKET_FRAMES_H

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

/* A reader starts zeroed. */
struct websocket_reader {
    unsigned char header[WEBSOCKET_HEADER_MAX]; /* of the current frame */
    unsigned header_n;
    uint64_t length, offset; /* of the frame's payload; how much of it was read */
    bool in_message;         /* a message has begun, and its last frame has not */
    char control[WEBSOCKET_CONTROL_MAX];
};

enum websocket_event_type {
    WEBSOCKET_NEEDS_MORE, /* the input is used up */
    WEBSOCKET_GOT_DATA,   /* a part of a message, which may be empty */
    WEBSOCKET_GOT_PING,
    WEBSOCKET_GOT_CLOSE,
    WEBSOCKET_MALFORMED, /* the reader must not be used again */
};
struct websocket_event {
    enum websocket_event_type type;
    struct str payload; /* valid until the next call */
    bool ends_message;
    int close_code;
};

/* Consumes bytes of *input up to the next event. The payload of messages is unmasked into `scratch`,
 * or skipped if that is NULL. */
struct websocket_event websocket_read(struct websocket_reader *r, struct str *input,
                                      struct buf *scratch);

/* Appends the header of an unfragmented frame. The caller appends `length` bytes of payload. */
void websocket_put_header(enum websocket_opcode opcode, size_t length, struct buf *out);
void websocket_put_frame(enum websocket_opcode opcode, struct str payload, struct buf *out);
void websocket_put_close(int code, struct buf *out);

#endif
