/* Implements WebSockets (RFC 6455) on which only the server sends messages. The client's control frames are handled,
 * and everything else that it sends is skipped. */
#include "net/http_server/http_server_internal.h"

#include "net/http_server/http_websocket.h"
#include "net/http_server/websocket_frames.h"
#include "proto/codec/base64.h"

#include <assert.h>
#include <openssl/evp.h>

/* Pings get no reply while this many bytes are queued, which happens if the client does not read. */
enum { PONGS_AHEAD = 64 * 1024 };

struct http_websocket {
    bool text, closed;
    struct websocket_reader reader;
};

/* --- handshake --- */

bool http_wants_websocket(const struct http_exchange *x)
{
    return x->session->parser.head.upgrade &&
           http_text_is(http_header(x, "Upgrade"), "websocket") &&
           http_header(x, "Sec-WebSocket-Key").n && str_is(http_method(x), "GET");
}

struct str http_websocket_offer(const struct http_exchange *x, unsigned index)
{
    struct str name, value, offer;
    for (unsigned i = 0; http_header_at(x, i, &name, &value); i++) {
        if (!http_text_is(name, "Sec-WebSocket-Protocol")) continue;
        while (str_split(&value, ',', &offer)) {
            while (offer.n && *offer.p == ' ') offer.p++, offer.n--;
            while (offer.n && offer.p[offer.n - 1] == ' ') offer.n--;
            if (offer.n && !index--) return offer;
        }
    }
    return (struct str){0};
}

/* Appends the value of Sec-WebSocket-Accept, which proves that the server speaks the protocol (RFC 6455, section
 * 4.2.2). */
static void put_proof(struct str key, struct buf *out)
{
    static const char known[] = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    unsigned char hash[EVP_MAX_MD_SIZE];
    unsigned n = 0;
    buf_auto struct buf text = BUF_INIT;
    buf_append(&text, key.p, key.n);
    buf_puts(&text, known);
    EVP_Digest(text.data, text.len, hash, &n, EVP_sha1(), NULL);
    base64_encode((struct str){(const char *)hash, n}, out);
}

void http_websocket_put_handshake(const struct http_exchange *x, struct str protocol,
                                  struct buf *out)
{
    buf_puts(out, "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ");
    put_proof(http_header(x, "Sec-WebSocket-Key"), out);
    buf_puts(out, "\r\n");
    if (protocol.n) buf_printf(out, "Sec-WebSocket-Protocol: %.*s\r\n", STR_ARGS(protocol));
}

void http_stream_begin_websocket(struct http_exchange *x, struct str protocol, bool text,
                                 const char *headers)
{
    assert(x->stage == HTTP_HANDLING);
    struct http_session *s = x->session;
    struct buf *out = conn_output(s->conn), early = s->pipelined;
    buf_puts(out, "HTTP/1.1 101 Switching Protocols\r\n");
    http_websocket_put_handshake(x, protocol, out);
    if (headers) buf_puts(out, headers);
    buf_puts(out, "\r\n");
    x->websocket = http_alloc(x, sizeof *x->websocket);
    x->websocket->text = text;
    x->keep_alive = false;
    x->stage = HTTP_STREAMING;
    x->status = 101;
    http_notify_begun(x);
    http_session_watch_reader(s);
    s->pipelined = BUF_INIT;
    conn_pause(s->conn, false);
    if (early.len) http_websocket_receive(x, early.data, early.len);
    buf_free(&early);
    if (s->eof) http_abort(x); /* The client has already disconnected. */
}

/* --- the server's frames --- */

void http_websocket_put(const struct http_exchange *x, const void *bytes, size_t n)
{
    const struct http_websocket *w = x->websocket;
    if (!w->closed)
        websocket_put_frame(w->text ? WEBSOCKET_TEXT : WEBSOCKET_BINARY, (struct str){bytes, n},
                            conn_output(x->session->conn));
}

static void put_close(const struct http_exchange *x, int code)
{
    if (!x->websocket->closed) websocket_put_close(code, conn_output(x->session->conn));
    x->websocket->closed = true;
}

void http_websocket_put_end(const struct http_exchange *x)
{
    put_close(x, WEBSOCKET_CLOSE_NORMAL);
}

/* --- the client's frames --- */

void http_websocket_receive(const struct http_exchange *x, const char *bytes, size_t n)
{
    struct http_websocket *w = x->websocket;
    struct conn *c = x->session->conn;
    struct str input = {bytes, n};
    while (input.n && !w->closed) {
        struct websocket_event e = websocket_read(&w->reader, &input, NULL);
        if (e.type == WEBSOCKET_GOT_PING && conn_queued(c) < PONGS_AHEAD) {
            websocket_put_frame(WEBSOCKET_PONG, e.payload, conn_output(c));
        } else if (e.type == WEBSOCKET_GOT_CLOSE) {
            put_close(x, e.close_code);
            conn_close(c, E_CLOSED, "closed by the client");
        } else if (e.type == WEBSOCKET_MALFORMED) {
            put_close(x, WEBSOCKET_CLOSE_PROTOCOL_ERROR);
            conn_close(c, E_INVALID, "a malformed WebSocket frame");
        }
    }
}
