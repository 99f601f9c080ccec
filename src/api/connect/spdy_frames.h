/* Implements the subset of SPDY/3.1 that a client needs for a container runtime's exec and attach: opening streams,
 * sending and receiving data, and pings. The reader skips the header blocks in the server's frames, which carry nothing
 * of use here, and returns data as it arrives. Runtimes do not use SPDY's flow control. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

enum { SPDY_HEADER = 8, SPDY_ID = 4 }; /* The sizes of a frame header and of an ID, in bytes. */

/* A zeroed struct is a reader in its initial state. */
struct spdy_reader {
    /* The header of the current frame. For a control frame, it includes the ID that follows the header. */
    unsigned char start[SPDY_HEADER + SPDY_ID];
    unsigned start_n;
    uint32_t left; /* The number of payload bytes in the current frame that are still unread. */
};

enum spdy_event_type {
    SPDY_NEEDS_MORE, /* All input has been consumed. */
    SPDY_GOT_DATA,   /* A piece of a stream's data, which may be empty. */
    SPDY_GOT_RESET,  /* The server has aborted the stream. */
    SPDY_GOT_PING,
    SPDY_MALFORMED, /* The input is invalid, and the reader must not be used again. */
};
struct spdy_event {
    enum spdy_event_type type;
    uint32_t id;     /* The ID of the stream or of the ping. */
    struct str data; /* The received data, which points into the input. */
    bool ends_stream;
};

/* Consumes bytes from *input up to the next event, and returns that event. */
struct spdy_event spdy_read(struct spdy_reader *r, struct str *input);

/* Appends a frame that opens a stream with a single header. A client must use the stream IDs 1, 3, 5 and so on, in that
 * order. */
void spdy_put_open(uint32_t id, struct str name, struct str value, struct buf *out);
void spdy_put_data(uint32_t id, struct str data, struct buf *out);
/* Appends a frame that ends this side's data on the stream. */
void spdy_put_end(uint32_t id, struct buf *out);
/* Appends a ping. Each side echoes the other's pings. A client's pings have odd IDs, and a server's have even ones. */
void spdy_put_ping(uint32_t id, struct buf *out);
