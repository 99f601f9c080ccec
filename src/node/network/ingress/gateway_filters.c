#include "node/network/ingress/gateway_filters.h"

#include <inttypes.h>

/* --- quoting --- */

void put_path(struct buf *out, struct str path)
{
    for (size_t i = 0; i < path.n; i++) {
        unsigned char c = (unsigned char)path.p[i];
        if (c > ' ' && c < 0x7f)
            buf_putc(out, (char)c);
        else
            buf_printf(out, "%%%02X", c);
    }
}

void put_text(struct buf *out, struct str text, bool format)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\'')
            buf_puts(out, "'\\''");
        else if (text.p[i] == '%' && format)
            buf_puts(out, "%%");
        else
            buf_putc(out, text.p[i]);
    }
}

void put_word(struct buf *out, struct str text, bool format)
{
    buf_putc(out, '\'');
    put_text(out, text, format);
    buf_putc(out, '\'');
}

static void put_url_text(struct buf *out, struct str path)
{
    struct buf buf_auto url = BUF_INIT;
    put_path(&url, path);
    put_text(out, buf_str(&url), true);
}

void end_line(struct rule_writer *w, const char *more)
{
    if (*w->when || *more) buf_printf(w->out, " if%s%s", w->when, more);
    buf_putc(w->out, '\n');
}

/* --- filters --- */

static void put_headers(struct rule_writer *w, struct mp pairs, const char *verb)
{
    mp_each(it, pairs) {
        buf_printf(w->out, "  %s ", verb);
        put_word(w->out, mp_str(mp_get(it.value, "name")), false);
        buf_putc(w->out, ' ');
        put_word(w->out, mp_str(mp_get(it.value, "value")), true);
        end_line(w, "");
    }
}

static void put_modifier(struct rule_writer *w, struct mp modifier, bool response)
{
    put_headers(w, mp_get(modifier, "set"),
                response ? "http-response set-header" : "http-request set-header");
    put_headers(w, mp_get(modifier, "add"),
                response ? "http-response add-header" : "http-request add-header");
    mp_each(it, mp_get(modifier, "remove")) {
        buf_printf(w->out, "  http-re%s del-header ", response ? "sponse" : "quest");
        put_word(w->out, mp_str(it.value), false);
        end_line(w, "");
    }
}

/* Appends lines that compute the rewritten path and store it in txn.path. */
static void put_new_path(struct rule_writer *w, const struct rule_action *a, struct mp path)
{
    struct str full = mp_str(mp_get(path, "replaceFullPath"));
    struct str prefix = mp_str(mp_get(path, "replacePrefixMatch"));
    bool whole = mp_is(mp_get(path, "type"), "ReplaceFullPath");
    while (!whole && prefix.n && prefix.p[prefix.n - 1] == '/') prefix.n--;
    if (whole && !full.n) full = STR("/");
    if (!whole) {
        buf_printf(w->out, "  http-request set-var(txn.rest) path,bytes(%zu)", a->prefix);
        end_line(w, "");
    }
    buf_puts(w->out, "  http-request set-var-fmt(txn.path) '");
    put_url_text(w->out, whole ? full : prefix);
    buf_puts(w->out, whole ? "'" : "%[var(txn.rest)]'");
    end_line(w, "");
    if (whole || prefix.n) return;
    buf_puts(w->out, "  http-request set-var(txn.path) str(/)");
    end_line(w, " { var(txn.rest) -m len 0 }");
}

static void put_redirect(struct rule_writer *w, const struct rule_action *a, struct mp redirect)
{
    struct mp scheme = mp_get(redirect, "scheme"), path = mp_get(redirect, "path");
    struct str host = mp_str(mp_get(redirect, "hostname"));
    bool https = scheme.type == MP_STR ? mp_is(scheme, "https") : w->chain->tls;
    int64_t usual = https ? 443 : 80;
    int64_t port = mp_i64(mp_get(redirect, "port"), scheme.type == MP_STR ? usual : w->chain->port);
    if (path.type == MP_MAP) put_new_path(w, a, path);
    buf_puts(w->out, "  http-request set-var-fmt(txn.query) '?%[query]'");
    end_line(w, " { query -m len gt 0 }");
    buf_printf(w->out, "  http-request redirect code %" PRId64 " location 'http%s://",
               mp_i64(mp_get(redirect, "statusCode"), 302), https ? "s" : "");
    if (host.n)
        put_text(w->out, host, true);
    else
        buf_puts(w->out, "%[var(txn.host)]");
    if (port != usual) buf_printf(w->out, ":%" PRId64, port);
    buf_puts(w->out, "%[var(txn.path)]%[var(txn.query)]'");
    end_line(w, "");
}

static void put_rewrite(struct rule_writer *w, const struct rule_action *a, struct mp rewrite)
{
    struct str host = mp_str(mp_get(rewrite, "hostname"));
    struct mp path = mp_get(rewrite, "path");
    if (host.n) {
        buf_puts(w->out, "  http-request set-header host ");
        put_word(w->out, host, true);
        end_line(w, "");
    }
    if (path.type != MP_MAP) return;
    put_new_path(w, a, path);
    buf_puts(w->out, "  http-request set-path %[var(txn.path)]");
    end_line(w, "");
}

void put_filters(struct rule_writer *w, const struct rule_action *a, struct mp filters)
{
    struct mp redirect = {0};
    mp_each(it, filters) {
        struct mp type = mp_get(it.value, "type");
        if (mp_is(type, "RequestHeaderModifier"))
            put_modifier(w, mp_get(it.value, "requestHeaderModifier"), false);
        else if (mp_is(type, "ResponseHeaderModifier"))
            put_modifier(w, mp_get(it.value, "responseHeaderModifier"), true);
        else if (mp_is(type, "URLRewrite"))
            put_rewrite(w, a, mp_get(it.value, "urlRewrite"));
        else if (mp_is(type, "RequestRedirect"))
            redirect = mp_get(it.value, "requestRedirect");
    }
    if (redirect.type == MP_MAP) put_redirect(w, a, redirect);
}

bool has_redirect(struct mp filters)
{
    mp_each(it, filters)
        if (mp_is(mp_get(it.value, "type"), "RequestRedirect")) return true;
    return false;
}
