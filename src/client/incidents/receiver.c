#include "client/incidents/receiver.h"

#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "net/http_client/http_client.h"
#include "proto/node/join_token.h"
#include "version.h"

#include <ctype.h>

enum {
    POST_MS = 15 * 1000,
    /* Slack and Google Chat accept one message per second, and the other services more. */
    CHAT_PAUSE_MS = 1000,
    PAUSE_MAX_S = 3600,
    RESPONSE_MAX = 16 << 20,
    EXPLANATION_MAX = 240,
    /* A shorter word of lowercase letters, such as "message", is not taken for a token. */
    TOKEN_LETTERS_MIN = 10,
    TOKEN_MIN = 4,
};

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
    buf_printf(&out->secret, "%s %s", text, at ? strstr(out->headers.data, "Basic") : "");
    out->format = payload_format_of_url(address_host(out->url.address), buf_str(&out->target));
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

/* Returns the length of the word at the start of the text, or 1 if another character is there. Sets `is_secret` if the
 * word looks like a part of the URL. `previous` is the character before the text. */
static size_t receiver_next_word(const struct notice_receiver *r, struct str text, char previous,
                                 bool *is_secret)
{
    struct str host = address_host(r->url.address);
    size_t n = 0, letters = 0;
    *is_secret = host.n && text.n >= host.n && !memcmp(text.p, host.p, host.n);
    if (*is_secret) return host.n;
    for (;
         n < text.n && (isalnum((unsigned char)text.p[n]) || text.p[n] == '-' || text.p[n] == '_');
         n++)
        letters += islower((unsigned char)text.p[n]) != 0;
    if (!n) return 1;
    *is_secret = (previous == '/' || previous == '=' ||
                  n >= (letters == n ? TOKEN_LETTERS_MIN : TOKEN_MIN)) &&
                 memmem(r->secret.data, r->secret.len, text.p, n);
    return n;
}

/* Appends the start of the response as one line. Error pages often quote the request's URL, which is masked. */
static void receiver_put_explanation(const struct notice_receiver *r, struct str body,
                                     struct buf *out)
{
    char previous = ' ';
    for (body = text_trim(body); body.n && out->len < EXPLANATION_MAX;) {
        bool is_secret;
        size_t n = receiver_next_word(r, body, previous, &is_secret);
        if (is_secret)
            buf_puts(out, "***");
        else if (!isspace((unsigned char)*body.p))
            buf_append(out, body.p, n < EXPLANATION_MAX ? n : EXPLANATION_MAX);
        else if (!isspace((unsigned char)previous))
            buf_putc(out, ' ');
        previous = body.p[n - 1];
        body = (struct str){body.p + n, body.n - n};
    }
    buf_puts(out, body.n ? "..." : "");
    printable_escape(out, 0, PRINTABLE_LINE);
}

int receiver_check_response(const struct notice_receiver *r, int status, struct str body,
                            struct error *err)
{
    /* The connectors of Teams respond with 200, and put the real status into the body. */
    static const char relayed[] = "Microsoft Teams endpoint returned HTTP error ";
    buf_auto struct buf explanation = BUF_INIT;
    const char *found = body.n ? memmem(body.p, body.n, relayed, strlen(relayed)) : NULL;
    uint64_t real;
    if (found && r->format == PAYLOAD_TEAMS &&
        (size_t)(found - body.p) + strlen(relayed) + 3 <= body.n &&
        str_to_u64((struct str){found + strlen(relayed), 3}, &real))
        status = (int)real;
    if (status >= 200 && status < 300) return 0;
    bool rejects_message = status == 400 || status == 413 || status == 422;
    receiver_put_explanation(r, body, &explanation);
    return error_set(err, rejects_message ? E_INVALID : E_BUSY,
                     "the webhook responds with status %d%s%s%s", status,
                     rejects_message ? " (check --webhook-format)" : "",
                     explanation.len ? ": " : "", explanation.data);
}

int receiver_post(const struct notice_receiver *r, struct str notice, uint64_t *pause_ms,
                  struct error *err)
{
    buf_auto struct buf body = BUF_INIT, response = BUF_INIT;
    uint64_t seconds;
    *pause_ms = r->format == PAYLOAD_GENERIC ? 0 : CHAT_PAUSE_MS;
    int rc = payload_put(r->format, notice, &body, err);
    if (rc) return rc;
    struct http_fetcher *fetcher = http_fetcher_new(r->url.address, r->tls);
    http_fetcher_set_host(fetcher, str_of(r->url.host));
    http_fetcher_limit_body(fetcher, RESPONSE_MAX);
    if (r->has_proxy) http_fetcher_set_dialer(fetcher, &r->proxy.dialer);
    int status = http_fetcher_call(fetcher, "POST", r->target.data, r->headers.data, body.data,
                                   body.len, POST_MS, &response, NULL);
    if (status >= 400 &&
        str_to_u64(http_headers_find(http_fetcher_headers(fetcher), "Retry-After"), &seconds))
        *pause_ms = 1000 * (seconds < PAUSE_MAX_S ? seconds : PAUSE_MAX_S);
    http_fetcher_free(fetcher);
    if (status == E_DENIED)
        return error_set(err, E_BUSY,
                         "the webhook's certificate cannot be verified (see --webhook-ca)");
    if (status < 0)
        return error_set(err, E_BUSY, "the webhook does not respond%s: %s",
                         r->has_proxy ? ", through HTTPS_PROXY or directly" : "",
                         error_string(status));
    return receiver_check_response(r, status, buf_str(&response), err);
}

void receiver_free(struct notice_receiver *r)
{
    buf_free(&r->target);
    buf_free(&r->headers);
    buf_free(&r->secret);
    http_proxy_free(&r->proxy);
    tls_config_free(r->tls);
}
