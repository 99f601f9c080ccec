#include "provider.h"

#include "machine.h"

#include "net/http_server/http_server.h"
#include "net/tls/jwt.h"

#include <stdlib.h>

static const char discovery[] =
    "{\"issuer\":\"" PROVIDER_URL "\",\"jwks_uri\":\"" PROVIDER_URL "/keys\","
    "\"authorization_endpoint\":\"" PROVIDER_URL "/login\","
    "\"token_endpoint\":\"" PROVIDER_URL "/token\","
    "\"token_endpoint_auth_methods_supported\":[\"client_secret_post\"]}";

static void put_parameter(struct str form, const char *name, struct buf *out)
{
    struct str value = {0}, key = {0};
    while (!str_is(key, name) && str_split(&form, '&', &value)) str_split(&value, '=', &key);
    for (size_t i = 0; i < value.n; i++) {
        bool is_escaped = value.p[i] == '%' && i + 2 < value.n;
        if (is_escaped)
            buf_putc(out, (char)strtoul((char[]){value.p[i + 1], value.p[i + 2], 0}, NULL, 16));
        else
            buf_putc(out, value.p[i]);
        i += is_escaped ? 2 : 0;
    }
}

static void provider_handle(void *key, struct http_exchange *x)
{
    buf_auto struct buf body = BUF_INIT;
    if (str_is(http_path(x), "/keys")) {
        buf_puts(&body, "{\"keys\":[");
        jwt_put_public(key, &body);
        buf_puts(&body, "]}");
    } else if (str_is(http_path(x), "/token")) {
        put_parameter(http_body(x), "code", &body);
    } else {
        buf_puts(&body, discovery);
    }
    if (str_is(buf_str(&body), "quote")) {
        buf_clear(&body);
        buf_puts(&body, "{\"error\":\"invalid_client\",\"error_description\":\"not ");
        put_parameter(http_body(x), "client_secret", &body);
        buf_puts(&body, "\"}");
    }
    http_reply(x, 200, "application/json", NULL, body.data, body.len);
}

void provider_start(const struct jwt_key *key)
{
    static struct http_server *server;
    struct http_server_options options = {.loop = machine_new_loop(),
                                          .address = PROVIDER_ADDRESS,
                                          .handle = provider_handle,
                                          .ctx = (void *)key};
    machine_must(tls_config_load(&options.tls, machine_path("server"), machine_path("server.key"),
                                 machine_path("ca"), TLS_PEER_OPTIONAL, &machine_error));
    machine_must(http_server_start(&server, &options, &machine_error));
}
