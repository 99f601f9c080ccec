#include "client/incidents/receiver.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "net/http_client/http_client.h"
#include "version.h"

enum { POST_MS = 15 * 1000 };

int receiver_parse(struct str url, struct notice_receiver *out, struct error *err)
{
    static const char wrong[] = "the webhook's URL must have the form https://HOST/PATH or "
                                "http://HOST/PATH, in ASCII and without spaces";
    url = text_trim(url);
    for (size_t i = 0; i < url.n; i++)
        if (url.p[i] <= ' ' || url.p[i] > '~') return error_set(err, E_INVALID, wrong);
    mem_auto char *text = mem_printf("%.*s", STR_ARGS(url));
    const char *scheme_end = strstr(text, "://");
    if (!scheme_end) return error_set(err, E_INVALID, wrong);
    const char *start = scheme_end + 3, *path = start + strcspn(start, "/?#");
    const char *at = memrchr(start, '@', (size_t)(path - start)), *host = at ? at + 1 : start;
    mem_auto char *server =
        mem_printf("%.*s%.*s", (int)(start - text), text, (int)(path - host), host);
    if (server_url_parse(server, &out->url, NULL)) return error_set(err, E_INVALID, wrong);
    buf_printf(&out->target, "%s%.*s", *path == '/' ? "" : "/", (int)strcspn(path, "#"), path);
    buf_puts(&out->headers,
             "Content-Type: application/json\r\nUser-Agent: kubectl-past/" LOGSHIP_VERSION "\r\n");
    if (at)
        server_url_put_login("Authorization", (struct str){start, (size_t)(at - start)},
                             &out->headers);
    return 0;
}

int receiver_trust(struct notice_receiver *r, const char *ca_file, struct error *err)
{
    buf_auto struct buf ca = BUF_INIT;
    if (!r->url.secure)
        return ca_file ? error_set(err, E_INVALID, "--webhook-ca needs an https URL") : 0;
    /* The proxy is optional, because it may not reach a receiver in the local network. */
    const char *proxy = http_proxy_from_environment(r->url.address);
    r->has_proxy = proxy && !http_proxy_parse(&r->proxy, str_of(proxy), NULL);
    r->proxy.is_optional = true;
    int rc = ca_file ? text_file_read(ca_file, &ca, err) : 0;
    const struct tls_client_texts texts = {.ca = buf_str(&ca)};
    return rc ? rc : tls_config_from_texts(&r->tls, &texts, err);
}

int receiver_post(const struct notice_receiver *r, struct str json, struct error *err)
{
    struct http_fetcher *fetcher = http_fetcher_new(r->url.address, r->tls);
    if (r->has_proxy) http_fetcher_set_dialer(fetcher, &r->proxy.dialer);
    int status = http_fetcher_call(fetcher, "POST", r->target.data, r->headers.data, json.p, json.n,
                                   POST_MS, NULL, NULL);
    http_fetcher_free(fetcher);
    if (status >= 200 && status < 300) return 0;
    if (status == E_DENIED)
        return error_set(err, E_BUSY,
                         "the webhook's certificate cannot be verified (see --webhook-ca)");
    if (status < 0)
        return error_set(err, E_BUSY, "the webhook does not respond: %s", error_string(status));
    bool rejects_message = status == 400 || status == 413 || status == 422;
    int code = rejects_message ? E_INVALID : E_BUSY;
    return error_set(err, code, "the webhook responds with status %d", status);
}

void receiver_free(struct notice_receiver *r)
{
    buf_free(&r->target);
    buf_free(&r->headers);
    http_proxy_free(&r->proxy);
    tls_config_free(r->tls);
}
