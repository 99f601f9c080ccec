/* Asks a proxy for a tunnel, with HTTP's CONNECT method or with SOCKS5 (RFC 1928 and RFC 1929). This code does no
 * I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

enum { PROXY_SOCKS_TEXT_MAX = 255 }; /* The limit for a host, a user and a password. */

struct proxy_login {
    bool is_socks;
    /* The user and the password in the protocol's form, or nothing. proxy_login_set writes them. */
    struct buf credentials;
};
/* `text` is the percent-encoded USER:PASSWORD from a URL, and text.p is NULL if there is none. */
MUST_CHECK int proxy_login_set(struct proxy_login *login, bool is_socks, struct str text,
                               struct error *err);

struct proxy_handshake {
    enum {
        PROXY_CONNECT,
        PROXY_SOCKS_METHOD,
        PROXY_SOCKS_LOGIN,
        PROXY_SOCKS_REPLY,
        PROXY_OPEN
    } state;
    /* The bytes that have not been read yet. In the state PROXY_OPEN, they are the first of the tunnel. */
    struct buf input;
    struct buf output; /* The caller sends and removes these bytes. */
    struct buf credentials, address;
};

/* Starts to ask for a tunnel to "host:port". `h` must be zeroed or have been used before. */
void proxy_handshake_begin(struct proxy_handshake *h, const struct proxy_login *login,
                           const char *address);
/* A refusal is E_IO, because callers take E_DENIED for a certificate that one side does not trust. */
MUST_CHECK int proxy_handshake_read(struct proxy_handshake *h, struct str bytes, struct error *err);
void proxy_handshake_free(struct proxy_handshake *h);
