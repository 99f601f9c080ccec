#include "net/http_client/proxy_handshake.h"

#include "base/mem.h"
#include "net/http_client/server_url.h"
#include "proto/node/join_token.h"
#include "proto/scalar/address.h"

#define LOGIN_ADVICE "; check the user and password in the proxy's URL"

enum { SOCKS_VERSION = 5, SOCKS_LOGIN_VERSION = 1, SOCKS_CONNECT = 1 };
enum { SOCKS_ANONYMOUS = 0, SOCKS_PASSWORD = 2 };
enum { SOCKS_IPV4 = 1, SOCKS_NAME = 3, SOCKS_IPV6 = 4 };

static bool socks_put_text(struct str text, struct buf *out)
{
    buf_putc(out, (char)text.n);
    buf_append(out, text.p, text.n);
    return text.n <= PROXY_SOCKS_TEXT_MAX;
}

int proxy_login_set(struct proxy_login *login, bool is_socks, struct str text, struct error *err)
{
    buf_auto struct buf user = BUF_INIT, password = BUF_INIT;
    struct buf *out = &login->credentials;
    login->is_socks = is_socks;
    buf_clear(out);
    if (text.p && !is_socks) server_url_put_login("Proxy-Authorization", text, out);
    if (!text.p || !is_socks) return 0;
    server_url_split_login(text, &user, &password);
    buf_putc(out, SOCKS_LOGIN_VERSION);
    if (socks_put_text(buf_str(&user), out) && socks_put_text(buf_str(&password), out)) return 0;
    return error_set(err, E_INVALID,
                     "the user and password of a SOCKS proxy may have %d bytes each",
                     PROXY_SOCKS_TEXT_MAX);
}

void proxy_handshake_free(struct proxy_handshake *h)
{
    buf_free(&h->input);
    buf_free(&h->output);
    buf_free(&h->credentials);
    buf_free(&h->address);
}

void proxy_handshake_begin(struct proxy_handshake *h, const struct proxy_login *login,
                           const char *address)
{
    const struct str credentials = buf_str(&login->credentials);
    proxy_handshake_free(h);
    h->state = login->is_socks ? PROXY_SOCKS_METHOD : PROXY_CONNECT;
    if (!login->is_socks) {
        buf_printf(&h->output, "CONNECT %s HTTP/1.1\r\nHost: %s\r\n%.*s\r\n", address, address,
                   STR_ARGS(credentials));
        return;
    }
    const uint8_t methods = credentials.n ? 2 : 1;
    const uint8_t greeting[] = {SOCKS_VERSION, methods, SOCKS_ANONYMOUS, SOCKS_PASSWORD};
    buf_append(&h->output, greeting, 2U + methods);
    buf_append(&h->credentials, credentials.p, credentials.n);
    buf_puts(&h->address, address);
}

/* Only the status line matters. A successful response has no body, and any other ends the connection. */
static int connect_read_response(struct proxy_handshake *h, struct error *err)
{
    enum { HEAD_MAX = 32 << 10, STATUS_AT = sizeof "HTTP/1.1 " - 1 };
    struct buf *text = &h->input;
    const char *end =
        memmem(text->data, text->len < HEAD_MAX ? text->len : HEAD_MAX, "\r\n\r\n", 4);
    if (!end && text->len < HEAD_MAX) return 0;
    if (!end || !str_starts(buf_str(text), "HTTP/1.") || end < text->data + STATUS_AT + 3)
        return error_set(err, E_INVALID, "the response to CONNECT is not HTTP");
    long status = strtol(text->data + STATUS_AT, NULL, 10);
    if (text->data[STATUS_AT] != '2')
        return error_set(err, E_IO, "CONNECT is refused with status %ld%s", status,
                         status == 407 ? LOGIN_ADVICE : "");
    buf_consume(text, (size_t)(end + 4 - text->data));
    h->state = PROXY_OPEN;
    return 0;
}

/* As in Go, the proxy resolves the name, because it is often known only in the network behind the proxy. */
static int socks_ask_for_tunnel(struct proxy_handshake *h, struct error *err)
{
    const char *address = h->address.data, *colon = strrchr(address, ':');
    struct str host = address_host(address);
    struct ip ip;
    uint64_t port;
    if (!colon || !str_to_u64(str_of(colon + 1), &port) || port > UINT16_MAX ||
        host.n > PROXY_SOCKS_TEXT_MAX)
        return error_set(err, E_INVALID, "%s is not a valid host and port", address);
    uint8_t type = !ip_parse(host, &ip) ? SOCKS_NAME : ip.size == 4 ? SOCKS_IPV4 : SOCKS_IPV6;
    buf_append(&h->output, (uint8_t[]){SOCKS_VERSION, SOCKS_CONNECT, 0, type}, 4);
    if (type == SOCKS_NAME)
        socks_put_text(host, &h->output);
    else
        buf_append(&h->output, ip.bytes, ip.size);
    buf_append(&h->output, (uint8_t[]){(uint8_t)(port >> 8), (uint8_t)port}, 2);
    h->state = PROXY_SOCKS_REPLY;
    return 0;
}

/* The reply ends with an address and a port, which are of no use to a client. */
static int socks_read_reply(struct proxy_handshake *h, struct error *err)
{
    static const char *const causes[] = {[1] = "general failure", "not allowed by its rules",
                                         "network unreachable",   "host unreachable",
                                         "connection refused",    "timed out"};
    const uint8_t *reply = (const uint8_t *)h->input.data;
    if (reply[1])
        return error_set(err, E_IO, "the SOCKS proxy cannot connect: %s",
                         reply[1] < COUNT_OF(causes) ? causes[reply[1]] : "unsupported request");
    if (h->input.len < 5) return 0;
    size_t address = reply[3] == SOCKS_IPV4   ? 4
                     : reply[3] == SOCKS_IPV6 ? 16
                     : reply[3] == SOCKS_NAME ? 1U + reply[4]
                                              : 0;
    if (!address) return error_set(err, E_INVALID, "the reply of the SOCKS proxy is malformed");
    if (h->input.len < 4 + address + 2) return 0;
    buf_consume(&h->input, 4 + address + 2);
    h->state = PROXY_OPEN;
    return 0;
}

/* Each message begins with a version and a code, and the code 0 lets the client go on. */
static int socks_read_message(struct proxy_handshake *h, struct error *err)
{
    const char version = h->input.data[0], code = h->input.data[1];
    if (version != (h->state == PROXY_SOCKS_LOGIN ? SOCKS_LOGIN_VERSION : SOCKS_VERSION))
        return error_set(err, E_INVALID, "the proxy does not speak SOCKS5");
    if (h->state == PROXY_SOCKS_REPLY) return socks_read_reply(h, err);
    buf_consume(&h->input, 2);
    if (!code) return socks_ask_for_tunnel(h, err);
    if (h->state == PROXY_SOCKS_LOGIN || code != SOCKS_PASSWORD || !h->credentials.len)
        return error_set(err, E_IO, "the SOCKS proxy refuses the login" LOGIN_ADVICE);
    buf_append(&h->output, h->credentials.data, h->credentials.len);
    h->state = PROXY_SOCKS_LOGIN;
    return 0;
}

int proxy_handshake_read(struct proxy_handshake *h, struct str bytes, struct error *err)
{
    buf_append(&h->input, bytes.p, bytes.n);
    while (h->state != PROXY_OPEN && h->input.len >= 2) {
        size_t unread = h->input.len;
        int rc =
            h->state == PROXY_CONNECT ? connect_read_response(h, err) : socks_read_message(h, err);
        if (rc || h->input.len == unread) return rc;
    }
    return 0;
}
