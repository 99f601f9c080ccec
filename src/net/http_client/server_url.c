#include "net/http_client/server_url.h"

#include "proto/codec/base64.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

int server_url_parse(const char *text, struct server_url *out, struct error *err)
{
    const char *rest = strstr(text, "://");
    *out = (struct server_url){.secure = strncasecmp(text, "https://", 8) == 0};
    if (rest && !out->secure && strncasecmp(text, "http://", 7) != 0)
        return error_set(err, E_INVALID, "the server's URL must begin with https:// or http://: %s",
                         text);
    rest = rest ? rest + 3 : text;
    size_t host = strcspn(rest, "/?#");
    const char *colon = memrchr(rest, ':', host), *bracket = memrchr(rest, ']', host);
    bool has_port = colon && (!bracket || colon > bracket);
    if (!host || memchr(rest, '@', host) || host > 280)
        return error_set(err, E_INVALID, "the server's URL has no host: %s", text);
    snprintf(out->address, sizeof out->address, "%.*s%s", (int)host, rest,
             has_port      ? ""
             : out->secure ? ":443"
                           : ":80");
    snprintf(out->host, sizeof out->host, "%.*s", (int)host, rest);
    size_t prefix = strcspn(rest + host, "?#");
    while (prefix && rest[host + prefix - 1] == '/') prefix--;
    if (prefix >= sizeof out->prefix)
        return error_set(err, E_TOOBIG, "the server's URL is too long");
    snprintf(out->prefix, sizeof out->prefix, "%.*s", (int)prefix, rest + host);
    return 0;
}

const char *server_url_target(const char *text)
{
    const char *scheme_end = strstr(text, "://"), *host = scheme_end ? scheme_end + 3 : text;
    return host + strcspn(host, "/?#");
}

bool server_url_is_plain(const char *text)
{
    while (*text > ' ' && *text < 0x7f) text++;
    return !*text;
}

void server_url_split_login(struct str login, struct buf *user, struct buf *password)
{
    struct buf *out = user;
    for (size_t i = 0; i < login.n; i++) {
        const char *c = login.p + i;
        bool escaped = *c == '%' && i + 2 < login.n && isxdigit(c[1]) && isxdigit(c[2]);
        if (*c == ':' && out == user)
            out = password;
        else
            buf_putc(out, (char)(escaped ? strtol((char[]){c[1], c[2], 0}, NULL, 16) : *c));
        if (escaped) i += 2;
    }
}

void server_url_put_login(const char *header, struct str login, struct buf *headers)
{
    buf_auto struct buf plain = BUF_INIT, password = BUF_INIT;
    server_url_split_login(login, &plain, &password);
    buf_putc(&plain, ':');
    buf_append(&plain, password.data, password.len);
    buf_printf(headers, "%s: Basic ", header);
    base64_encode(buf_str(&plain), headers);
    buf_puts(headers, "\r\n");
}
