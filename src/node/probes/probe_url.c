#include "node/probes/probe_http.h"

#include <ctype.h>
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

static bool host_has_only(struct str host, const char *punctuation)
{
    for (size_t i = 0; i < host.n; i++)
        if (!isalnum((unsigned char)host.p[i]) && !strchr(punctuation, host.p[i])) return false;
    return true;
}

/* Reads "user@host:port", in which the user and the port are optional, and an IPv6 address is in brackets. */
static bool follow_authority(struct str authority, struct probe_url *out)
{
    const char *end = authority.p + authority.n, *at = memrchr(authority.p, '@', authority.n);
    const char *start = at ? at + 1 : authority.p;
    bool is_v6 = start < end && *start == '[';
    const char *stop = memchr(start, is_v6 ? ']' : ':', (size_t)(end - start));
    if (is_v6 && !stop) return false;
    struct str host = {start + is_v6, (size_t)((stop ? stop : end) - start) - is_v6};
    const char *colon = stop ? stop + is_v6 : end;
    uint64_t port = 0;
    if (colon < end && *colon != ':') return false;
    if (end - colon > 1 && !str_to_u64((struct str){colon + 1, (size_t)(end - colon - 1)}, &port))
        return false;
    if (!host.n || host.n >= sizeof out->host || port > UINT16_MAX) return false;
    if (!host_has_only(host, is_v6 ? ":.%-_~" : ".-_")) return false;
    snprintf(out->host, sizeof out->host, "%.*s", STR_ARGS(host));
    out->port = port ? (unsigned)port : out->tls ? 443 : 80;
    return true;
}

/* The URL starts with "http://" or "https://". */
static bool follow_absolute(struct str url, struct probe_url *out)
{
    for (size_t i = 0; i < url.n; i++)
        if ((unsigned char)url.p[i] <= ' ' || url.p[i] == 0x7f) return false;
    struct probe_url next = {.tls = str_starts(url, "https")};
    size_t start = strlen(next.tls ? "https://" : "http://"), end = start;
    while (end < url.n && !strchr("/?#", url.p[end])) end++;
    if (!follow_authority((struct str){url.p + start, end - start}, &next)) return false;
    probe_target_write((struct str){url.p + end, url.n - end}, &next.target);
    *out = next;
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
