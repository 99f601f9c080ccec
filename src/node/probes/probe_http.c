#include "node/probes/probe_http.h"

#include "base/clock.h"
#include "base/mem.h"
#include "net/conn/connect_share.h"
#include "net/http1/http1_parser.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

/* --- a connection, with optional TLS --- */

struct stream {
    int fd;
    SSL *tls;
    const struct patience *patience;
};

static SSL_CTX *tls_context;

/* A container's certificate says nothing about its health, so every certificate is accepted, however weak. */
static void tls_context_make(void)
{
    tls_context = SSL_CTX_new(TLS_client_method());
    if (!tls_context) return;
    SSL_CTX_set_verify(tls_context, SSL_VERIFY_NONE, NULL);
    SSL_CTX_set_security_level(tls_context, 0);
    SSL_CTX_set_options(tls_context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_mode(tls_context, SSL_MODE_AUTO_RETRY);
}

/* Waits until the socket is ready for the failed OpenSSL or socket call to be retried. */
static int stream_wait(const struct stream *s, int result, short events, struct error *err)
{
    short ready = 0;
    int why = s->tls ? SSL_get_error(s->tls, result) : SSL_ERROR_NONE;
    if (s->tls && why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE) {
        unsigned long code = ERR_peek_last_error();
        const char *text = code ? ERR_reason_error_string(code) : NULL;
        return error_set(err, E_IO, "tls: %s", text ? text : "the connection ended");
    }
    if (s->tls) events = why == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
    return dial_wait(s->patience, s->fd, events, -1, &ready, err);
}

static int stream_open(struct stream *s, const struct probe_url *url, struct error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    if (!url->tls) return 0;
    pthread_once(&once, tls_context_make);
    s->tls = tls_context ? SSL_new(tls_context) : NULL;
    if (!s->tls) return error_set(err, E_IO, "tls: cannot create a TLS session");
    unsigned char address[sizeof(struct in6_addr)];
    bool name =
        inet_pton(AF_INET, url->host, address) != 1 && inet_pton(AF_INET6, url->host, address) != 1;
    if (name) SSL_set_tlsext_host_name(s->tls, url->host);
    SSL_set_fd(s->tls, s->fd);
    for (int n; ERR_clear_error(), (n = SSL_connect(s->tls)) != 1;) {
        int rc = stream_wait(s, n, 0, err);
        if (rc < 0) return rc;
    }
    return 0;
}

static int stream_write(const struct stream *s, struct str bytes, struct error *err)
{
    while (bytes.n) {
        ERR_clear_error();
        ssize_t n = s->tls ? SSL_write(s->tls, bytes.p, (int)bytes.n)
                           : send(s->fd, bytes.p, bytes.n, MSG_NOSIGNAL);
        if (n > 0) {
            bytes = (struct str){bytes.p + n, bytes.n - (size_t)n};
            continue;
        }
        if (!s->tls && errno != EAGAIN && errno != EINTR)
            return error_set(err, E_CLOSED, "write: %s", strerror(errno));
        int rc = stream_wait(s, (int)n, POLLOUT, err);
        if (rc < 0) return rc;
    }
    return 0;
}

/* Returns the number of bytes read, 0 at the end of the stream, or a negative error code. */
static int stream_read(const struct stream *s, char *out, int space, struct error *err)
{
    for (;;) {
        ERR_clear_error();
        ssize_t n = s->tls ? SSL_read(s->tls, out, space) : recv(s->fd, out, (size_t)space, 0);
        if (n > 0) return (int)n;
        if (s->tls ? SSL_get_error(s->tls, (int)n) == SSL_ERROR_ZERO_RETURN : n == 0) return 0;
        if (!s->tls && errno != EAGAIN && errno != EINTR)
            return error_set(err, E_CLOSED, "read: %s", strerror(errno));
        int rc = stream_wait(s, (int)n, POLLIN, err);
        if (rc < 0) return rc;
    }
}

static void stream_close(struct stream *s)
{
    SSL_free(s->tls);
    close(s->fd);
}

/* --- the response --- */

struct reading {
    struct http1_parser parser;
    struct probe_answer *answer;
    struct buf name; /* The name of the header that is being read. */
    bool in_value, has_head;
};

static bool on_name(struct http1_parser *parser, struct str piece)
{
    struct reading *r = container_of(parser, struct reading, parser);
    if (r->in_value) buf_clear(&r->name);
    r->in_value = false;
    buf_append(&r->name, piece.p, piece.n);
    return true;
}

static bool on_value(struct http1_parser *parser, struct str piece)
{
    struct reading *r = container_of(parser, struct reading, parser);
    r->in_value = true;
    if (r->name.len == 8 && !strncasecmp(r->name.data, "location", 8))
        buf_append(&r->answer->location, piece.p, piece.n);
    return true;
}

static bool on_head(struct http1_parser *parser)
{
    struct reading *r = container_of(parser, struct reading, parser);
    r->answer->status = parser->head.status;
    r->has_head = true;
    return true;
}

/* Stops the parser when enough of the body has been read. */
static bool on_body(struct http1_parser *parser, struct str piece)
{
    struct reading *r = container_of(parser, struct reading, parser);
    /* The extra bytes let the caller truncate at a character boundary. */
    size_t space = PROBE_TEXT_MAX + 4 - r->answer->body.len;
    buf_append(&r->answer->body, piece.p, piece.n < space ? piece.n : space);
    return piece.n < space;
}

static int answer_read(const struct stream *s, struct probe_answer *out, struct error *err)
{
    static const struct http1_events events = {
        .name = on_name, .value = on_value, .head = on_head, .body = on_body};
    struct reading r = {.answer = out};
    http1_begin(&r.parser, HTTP1_RESPONSE, &events);
    enum http1_result result = HTTP1_INCOMPLETE;
    int n = 1;
    while (result == HTTP1_INCOMPLETE && n > 0) {
        char chunk[8192];
        size_t used;
        n = stream_read(s, chunk, sizeof chunk, err);
        if (n >= 0) result = http1_parse(&r.parser, chunk, (size_t)n, &used);
    }
    buf_free(&r.name);
    if (n < 0) return n;
    if (result == HTTP1_COMPLETE || result == HTTP1_STOPPED || (n == 0 && r.has_head)) return 0;
    if (result == HTTP1_INCOMPLETE) return error_set(err, E_CLOSED, "EOF");
    return error_set(err, E_IO, "malformed HTTP response");
}

void probe_answer_free(struct probe_answer *a)
{
    buf_free(&a->location);
    buf_free(&a->body);
    *a = (struct probe_answer){0};
}

/* --- the request --- */

static struct addrinfo *host_find(const char *host)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found = NULL;
    return getaddrinfo(host, NULL, &hints, &found) ? NULL : found;
}

static bool address_write(const struct addrinfo *a, unsigned port, char out[PROBE_ADDRESS])
{
    char number[64];
    if (getnameinfo(a->ai_addr, a->ai_addrlen, number, sizeof number, NULL, 0, NI_NUMERICHOST))
        return false;
    snprintf(out, PROBE_ADDRESS, strchr(number, ':') ? "[%s]:%u" : "%s:%u", number, port);
    return true;
}

bool probe_address(const char *host, unsigned port, char out[PROBE_ADDRESS])
{
    struct addrinfo *found = host_find(host);
    bool written = found && address_write(found, port, out);
    if (found) freeaddrinfo(found);
    return written;
}

static int address_dial(const char *address, const struct patience *p, int *fd, struct error *err)
{
    struct error why = {0};
    int rc = dial(address, p, fd, &why);
    if (rc == E_TIMEOUT) return error_set(err, rc, "dial tcp %s: i/o timeout", address);
    return rc == 0 ? 0
                   : error_set(err, rc, "dial tcp %s: connect: %c%s", address,
                               tolower((unsigned char)why.text[0]), why.text + 1);
}

/* The host's addresses are tried in the order in which the resolver returns them. */
int probe_dial(const char *host, unsigned port, const struct patience *p, int *fd,
               struct error *err)
{
    char address[PROBE_ADDRESS];
    struct addrinfo *found = host_find(host);
    unsigned left = 0;
    int rc = error_set(err, E_NOTFOUND, "dial tcp: lookup %s: no such host", host);
    for (const struct addrinfo *a = found; a; a = a->ai_next) left++;
    for (const struct addrinfo *a = found; a && rc && rc != E_GONE; a = a->ai_next, left--) {
        struct patience part = *p;
        uint64_t now = clock_now_ms();
        if (p->end_ms > now) part.end_ms = now + connect_share_ms(p->end_ms - now, left);
        if (address_write(a, port, address)) rc = address_dial(address, &part, fd, err);
    }
    if (found) freeaddrinfo(found);
    return rc;
}

int probe_get(const struct probe_url *url, struct str headers, const struct patience *p,
              struct probe_answer *out, struct error *err)
{
    struct stream s = {.patience = p};
    struct probe_answer answer = {0};
    int rc = probe_dial(url->host, url->port, p, &s.fd, err);
    if (rc < 0) return rc;
    struct buf buf_auto request = BUF_INIT;
    buf_printf(&request, "GET %.*s HTTP/1.1\r\n", (int)url->target.len, url->target.data);
    buf_append(&request, headers.p, headers.n);
    buf_puts(&request, "Connection: close\r\n\r\n");
    rc = stream_open(&s, url, err);
    if (rc == 0) rc = stream_write(&s, buf_str(&request), err);
    if (rc == 0) rc = answer_read(&s, &answer, err);
    stream_close(&s);
    if (rc < 0)
        probe_answer_free(&answer);
    else
        *out = answer;
    return rc;
}
