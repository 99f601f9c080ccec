/* The part of SPDY/3.1 that a client of a container runtime's exec and attach needs: it opens streams,
 * sends and receives data, and pings. The reader skips the headers of the server's frames, which say
 * nothing here, and hands out data as it arrives. Runtimes do not use SPDY's flow control. Pure. */
#ifndef LOGSHIP_API_CONNECT_SPDY_FRAMES_H
#define LOGSHIP_API_CONNECT_SPDY_FRAMES_H

#include "base/buf.h"
#include "base/str.h"

enum { SPDY_HEADER = 8, SPDY_ID = 4 }; /* bytes */

/* A reader starts zeroed. */
struct spdy_reader {
    /* The header of the current frame; of a control frame also the id that follows it. */
    unsigned char start[SPDY_HEADER + SPDY_ID];
    unsigned start_n;
    uint32_t left; /* bytes of the frame behind its header that were not read yet */
};

enum spdy_event_type {
    SPDY_NEEDS_MORE, /* the input is used up */
    SPDY_GOT_DATA,   /* a part of a stream's data, which may be empty */
    SPDY_GOT_RESET,  /* the server has aborted the stream */
    SPDY_GOT_PING,
    SPDY_MALFORMED, /* the reader must not be used again */
};
struct spdy_event {
    enum spdy_event_type type;
    uint32_t id;     /* of the stream, or of the ping */
    struct str data; /* a slice of the input */
    bool ends_stream;
};

/* Consumes bytes of *input up to the next event. */
struct spdy_event spdy_read(struct spdy_reader *r, struct str *input);

/* Opens a stream with a single header. A client's streams have the ids 1, 3, 5 ... in this order. */
void spdy_put_open(uint32_t id, struct str name, struct str value, struct buf *out);
void spdy_put_data(uint32_t id, struct str data, struct buf *out);
void spdy_put_end(uint32_t id, struct buf *out); /* this side sends no more on the stream */
/* Each side echoes the other's pings: a client's have odd ids, a server's even ones. */
void spdy_put_ping(uint32_t id, struct buf *out);

#endif
