#include "net/http_client/http_proxy.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "proto/node/join_token.h"
#include "proto/scalar/address.h"

#include <stdio.h>
#include <strings.h>

static void proxy_give_up(void *dial, const struct http_dial_result *result)
{
    if (!result->open) http_dial_fail(dial, result->err.code, result->err.text);
}

static void proxy_report(void *dial, const struct http_dial_result *result)
{
    struct http_dial_result explained = *result;
    error_wrap(&explained.err, result->err.code, "through the proxy");
    proxy_give_up(dial, &explained);
}

static void proxy_go_direct(void *dial, const struct http_dial_result *result)
{
    if (result->open || !http_dial_is_wanted(dial)) {
        proxy_give_up(dial, result);
        return;
    }
    const char *address = http_dial_address(dial);
    trace_warn("net", "connecting directly to %s, because the proxy failed: %s", address,
               result->err.text);
    http_dial_try(dial, &(struct http_route){.address = address}, proxy_give_up, dial);
}

static void proxy_dial(void *ctx, struct http_dial *d)
{
    const struct http_proxy *p = ctx;
    const struct http_route route = {.address = p->url.address, .proxy = &p->login};
    http_dial_try(d, &route, p->is_optional ? proxy_go_direct : proxy_report, d);
}

int http_proxy_parse(struct http_proxy *out, struct str url, struct error *err)
{
    url = text_trim(url);
    mem_auto char *text = mem_strndup(str_not_null(url.p), url.n);
    const char *scheme_end = strstr(text, "://"), *start = scheme_end ? scheme_end + 3 : text;
    const char *at = strrchr(start, '@');
    bool is_socks = !strncasecmp(text, "socks5://", 9) || !strncasecmp(text, "socks5h://", 10);
    if (!server_url_is_plain(text) ||
        (scheme_end && !is_socks && strncasecmp(text, "http://", 7) != 0) ||
        server_url_parse(at ? at + 1 : start, &out->url, NULL) || out->url.secure)
        return error_set(err, E_INVALID,
                         "a proxy must have the form http://[USER:PASSWORD@]HOST:PORT, or the same "
                         "with socks5://");
    bool has_port = !strcmp(out->url.host, out->url.address);
    if (is_socks && !has_port)
        snprintf(out->url.address, sizeof out->url.address, "%.280s:1080", out->url.host);
    out->dialer = (struct http_dialer){proxy_dial, out};
    return proxy_login_set(&out->login, is_socks,
                           at ? (struct str){start, (size_t)(at - start)} : (struct str){0}, err);
}

void http_proxy_free(struct http_proxy *p)
{
    buf_free(&p->login.credentials);
}

static bool proxy_domain_matches(struct str domain, struct str host)
{
    if (str_starts(domain, "*.")) domain = (struct str){domain.p + 1, domain.n - 1};
    if (!domain.n || host.n < domain.n) return false;
    const char *suffix = host.p + host.n - domain.n;
    return strncasecmp(suffix, domain.p, domain.n) == 0 &&
           (*domain.p == '.' || suffix == host.p || suffix[-1] == '.');
}

static bool proxy_item_matches(const char *item, const char *address)
{
    struct str host = address_host(address), name = str_of(item);
    const char *port = strrchr(item, ':'), *own_port = strrchr(address, ':');
    struct ip ip, named;
    struct ip_range range;
    bool is_ip = ip_parse(host, &ip);
    if (str_is(name, "*")) return true;
    if (ip_range_parse(name, &range)) return is_ip && ip_range_contains(range, ip);
    if (port && !ip_parse(name, &named)) {
        if (!own_port || strcmp(port, own_port) != 0) return false;
        name = address_host(item);
    }
    if (is_ip) return ip_parse(name, &named) && ip_equal(named, ip);
    return proxy_domain_matches(name, host);
}

bool http_proxy_exempts(struct str no_proxy, const char *address)
{
    struct str host = address_host(address), item;
    struct ip ip;
    if (str_is(host, "localhost") || (ip_parse(host, &ip) && ip_is_loopback(ip))) return true;
    while (no_proxy.n && str_split(&no_proxy, ',', &item)) {
        item = text_trim(item);
        mem_auto char *text = mem_strndup(item.p, item.n);
        if (proxy_item_matches(text, address)) return true;
    }
    return false;
}

static const char *proxy_variable(const char *upper, const char *lower)
{
    const char *value = getenv(upper);
    if (!value || !*value) value = getenv(lower);
    return value && *value ? value : NULL;
}

const char *http_proxy_from_environment(const char *address)
{
    const struct str no_proxy = str_of(proxy_variable("NO_PROXY", "no_proxy"));
    return http_proxy_exempts(no_proxy, address) ? NULL
                                                 : proxy_variable("HTTPS_PROXY", "https_proxy");
}
