#include "api/auth/credentials/websocket_token.h"

#include "net/http_server/http_server.h"

#include <sodium.h>

#define TOKEN_PROTOCOL "base64url.bearer.authorization.k8s.io."

static bool decode(struct str encoded, struct buf *out)
{
    size_t n;
    const char *end;
    unsigned char *place = (unsigned char *)buf_reserve(out, encoded.n);
    if (sodium_base642bin(place, encoded.n, encoded.p, encoded.n, NULL, &n, &end,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING) ||
        end != encoded.p + encoded.n)
        return false;
    struct str token = {(const char *)place, n};
    /* Reject spaces and control characters, which a token in an Authorization header cannot contain. */
    for (size_t i = 0; i < n; i++)
        if (place[i] <= ' ' || place[i] == 127) return false;
    out->len += n;
    return n && str_is_utf8(token);
}

const char *websocket_token_move(struct http_exchange *x)
{
    buf_auto struct buf authorization = BUF_INIT, others = BUF_INIT;
    struct str offer;
    if (http_header(x, "Authorization").p || !http_wants_websocket(x)) return NULL;
    buf_puts(&authorization, "Bearer ");
    size_t empty = authorization.len;
    for (unsigned i = 0; (offer = http_websocket_offer(x, i)).p; i++) {
        if (!str_starts(offer, TOKEN_PROTOCOL)) {
            buf_printf(&others, "%s%.*s", others.len ? ", " : "", STR_ARGS(offer));
            continue;
        }
        struct str encoded = {offer.p + strlen(TOKEN_PROTOCOL), offer.n - strlen(TOKEN_PROTOCOL)};
        if (authorization.len > empty) return "only one of the protocols may be a bearer token";
        if (!decode(encoded, &authorization))
            return "the bearer token among the protocols must be in base64url without padding";
    }
    if (authorization.len == empty) return NULL;
    if (!others.len) return "a WebSocket with a bearer token needs at least one other subprotocol";
    http_replace_header(x, "Sec-WebSocket-Protocol", buf_str(&others));
    http_replace_header(x, "Authorization", buf_str(&authorization));
    return NULL;
}
