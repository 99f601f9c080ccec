#include "node/probes/probe_http.h"

#include <http_parser.h>
#include <stdio.h>

void probe_url_free(struct probe_url *u)
{
    buf_free(&u->target);
}

void probe_url_write(const struct probe_url *u, struct buf *out)
{
    bool v6 = strchr(u->host, ':');
    buf_printf(out, "http%s://%s%s%s:%u", u->tls ? "s" : "", v6 ? "[" : "", u->host, v6 ? "]" : "",
               u->port);
    buf_append(out, u->target.data, u->target.len);
}

void probe_target_write(struct str path, struct buf *out)
{
    if (!path.n || path.p[0] != '/') buf_putc(out, '/');
    for (size_t i = 0; i < path.n && path.p[i] != '#'; i++) {
        unsigned char c = (unsigned char)path.p[i];
        if (c <= ' ' || c >= 0x7f)
            buf_printf(out, "%%%02X", c);
        else
            buf_putc(out, (char)c);
    }
}

static struct str url_part(struct str url, const struct http_parser_url *parts, int field)
{
    if (!(parts->field_set & (1u << field))) return (struct str){0};
    return (struct str){url.p + parts->field_data[field].off, parts->field_data[field].len};
}

static bool follow_absolute(struct str url, struct probe_url *out)
{
    struct http_parser_url parts;
    http_parser_url_init(&parts);
    if (url.n > UINT16_MAX || http_parser_parse_url(url.p, url.n, 0, &parts)) return false;
    struct str host = url_part(url, &parts, UF_HOST), path = url_part(url, &parts, UF_PATH);
    struct str query = url_part(url, &parts, UF_QUERY), scheme = url_part(url, &parts, UF_SCHEMA);
    if (!host.n || host.n >= sizeof out->host) return false;
    *out = (struct probe_url){.tls = scheme.n == 5, .port = parts.port};
    if (!out->port) out->port = out->tls ? 443 : 80;
    snprintf(out->host, sizeof out->host, "%.*s", STR_ARGS(host));
    struct buf buf_auto target = BUF_INIT;
    buf_printf(&target, "%.*s%s%.*s", STR_ARGS(path), query.n ? "?" : "", STR_ARGS(query));
    probe_target_write(buf_str(&target), &out->target);
    return true;
}

/* Resolves a relative reference. For example, "other" relative to "/a/b?c" is "/a/other". */
static void follow_relative(const struct probe_url *from, struct str path, struct probe_url *out)
{
    struct buf buf_auto whole = BUF_INIT;
    size_t n = 0;
    if (path.p[0] != '/') {
        for (size_t i = 0; i < from->target.len && from->target.data[i] != '?'; i++)
            if (from->target.data[i] == '/') n = i + 1;
        buf_append(&whole, from->target.data,
                   path.p[0] == '?' ? strcspn(from->target.data, "?") : n);
    }
    buf_append(&whole, path.p, path.n);
    *out = (struct probe_url){.tls = from->tls, .port = from->port};
    memcpy(out->host, from->host, sizeof out->host);
    probe_target_write(buf_str(&whole), &out->target);
}

bool probe_url_follow(const struct probe_url *from, struct str location, struct probe_url *out)
{
    if (!location.n) return false;
    if (str_starts(location, "http://") || str_starts(location, "https://"))
        return follow_absolute(location, out);
    if (str_starts(location, "//")) {
        struct buf buf_auto whole = BUF_INIT;
        buf_printf(&whole, "http%s:%.*s", from->tls ? "s" : "", STR_ARGS(location));
        return follow_absolute(buf_str(&whole), out);
    }
    size_t scheme = 0;
    while (scheme < location.n && !strchr(":/?#", location.p[scheme])) scheme++;
    /* The URL has an unsupported scheme. */
    if (scheme < location.n && location.p[scheme] == ':') return false;
    follow_relative(from, location, out);
    return true;
}
