#include "api/auth/oidc/provider_client.h"

#include "base/trace.h"
#include "version.h"

const char provider_headers[] = "Accept: application/json\r\nCache-Control: no-cache\r\n"
                                "User-Agent: logship/" LOGSHIP_VERSION "\r\n";

bool provider_url_is_valid(const char *url)
{
    struct server_url parts;
    return server_url_is_plain(url) && !server_url_parse(url, &parts, NULL) && parts.secure;
}

/* Older versions ignored HTTPS_PROXY, so a provider that only a direct connection reaches must keep working. */
static void provider_use_proxy(struct http_client *client, const char *address,
                               struct http_proxy *proxy)
{
    const char *url = http_proxy_from_environment(address);
    struct error err = {0};
    if (!url) return;
    proxy->is_optional = true;
    if (http_proxy_parse(proxy, str_of(url), &err))
        trace_warn("oidc", "ignoring HTTPS_PROXY: %s", err.text);
    else
        http_client_set_dialer(client, &proxy->dialer);
}

struct http_client *provider_client_new(struct uv_loop_s *loop, const char *url,
                                        struct tls_config *tls, struct http_proxy *proxy,
                                        struct buf *target)
{
    struct server_url parts;
    const char *rest = server_url_target(url);
    if (server_url_parse(url, &parts, NULL)) parts.address[0] = '\0'; /* Every call then fails. */
    buf_printf(target, "%s%.*s", *rest == '/' ? "" : "/", (int)strcspn(rest, "#"), rest);
    struct http_client *client = http_client_new(loop, parts.address, tls);
    provider_use_proxy(client, parts.address, proxy);
    /* Providers select their tenant by the Host header, and some do not expect the default port in it. */
    http_client_set_host(client, str_of(parts.host));
    return client;
}
