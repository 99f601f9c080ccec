#include "net/s3/s3_client.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/printable.h"
#include "net/http_client/http_client.h"
#include "net/http_client/http_proxy.h"
#include "net/s3/s3_sign.h"
#include "net/s3/s3_xml.h"

#include <unistd.h>

enum {
    S3_SILENCE_MS = 20 * 1000,
    /* The response starts only after the upload, so its timeout grows with the size. This allows for 32 KB/s. */
    S3_SLOWEST_BYTES_PER_MS = 32,
    S3_RESPONSE_MAX = 64 << 20,
    S3_ATTEMPTS = 3,
    S3_RETRY_PAUSE_US = 100 * 1000,
};

struct s3_client {
    char *host, *region, *access_key, *secret_key, *session_token;
    char *bucket_path; /* The start of every request path, without a trailing slash. */
    struct tls_config *tls;
    struct http_fetcher *fetcher;
    struct http_proxy proxy;
};

static char *s3_copy(struct str text)
{
    return mem_strndup(str_not_null(text.p), text.n);
}

/* Each of these values goes into a header or a host name as it is. */
static int s3_check_settings(const struct s3_settings *s, struct error *err)
{
    const struct {
        const char *name;
        struct str value;
        bool is_optional;
    } words[] = {{.name = "endpoint", .value = s->endpoint},
                 {.name = "region", .value = s->region},
                 {.name = "bucket", .value = s->bucket},
                 {.name = "access key ID", .value = s->access_key},
                 {.name = "session token", .value = s->session_token, .is_optional = true}};
    for (size_t i = 0; i < COUNT_OF(words); i++) {
        mem_auto char *text = s3_copy(words[i].value);
        if ((!*text && !words[i].is_optional) || !server_url_is_plain(text))
            return error_set(err, E_INVALID,
                             "the S3 %s is empty, or has spaces or characters outside ASCII",
                             words[i].name);
    }
    return 0;
}

static int s3_use_proxy(struct s3_client *s, struct str url, struct error *err)
{
    if (!url.n) return 0;
    if (!s->tls) return error_set(err, E_INVALID, "a proxy works only with an https endpoint");
    int rc = http_proxy_parse(&s->proxy, url, err);
    if (!rc) http_fetcher_set_dialer(s->fetcher, &s->proxy.dialer);
    return rc;
}

int s3_open(struct s3_client **out, const struct s3_settings *settings, struct error *err)
{
    mem_auto char *endpoint = s3_copy(settings->endpoint), *bucket = s3_copy(settings->bucket);
    const struct tls_client_texts trust = {.ca = settings->ca.n ? settings->ca : (struct str){0}};
    struct tls_config *tls = NULL;
    struct server_url url;
    int rc = s3_check_settings(settings, err);
    if (!rc && !strstr(endpoint, "://"))
        rc = error_set(err, E_INVALID, "the S3 endpoint must begin with https:// or http://: %s",
                       endpoint);
    if (!rc) rc = server_url_parse(endpoint, &url, err);
    if (!rc && url.secure) rc = tls_config_from_texts(&tls, &trust, err);
    if (rc) return rc;
    buf_auto struct buf path = BUF_INIT;
    buf_printf(&path, "%s%s", url.prefix, settings->virtual_host ? "" : "/");
    if (!settings->virtual_host) http_put_escaped(settings->bucket, "", &path);
    mem_auto char *address =
        settings->virtual_host ? mem_printf("%s.%s", bucket, url.address) : mem_strdup(url.address);
    struct s3_client *s = mem_new(struct s3_client);
    *s = (struct s3_client){.host = mem_strdup(address),
                            .region = s3_copy(settings->region),
                            .access_key = s3_copy(settings->access_key),
                            .secret_key = s3_copy(settings->secret_key),
                            .session_token = s3_copy(settings->session_token),
                            .bucket_path = buf_detach(&path),
                            .tls = tls,
                            .fetcher = http_fetcher_new(address, tls)};
    /* Reverse proxies remove a default port from the Host header, which would invalidate the signature. */
    if (str_ends(str_of(s->host), url.secure ? ":443" : ":80")) *strrchr(s->host, ':') = '\0';
    http_fetcher_set_host(s->fetcher, str_of(s->host));
    http_fetcher_limit_body(s->fetcher, S3_RESPONSE_MAX);
    rc = s3_use_proxy(s, settings->proxy, err);
    if (rc)
        s3_close(s);
    else
        *out = s;
    return rc;
}

void s3_close(struct s3_client *s)
{
    if (!s) return;
    http_fetcher_free(s->fetcher);
    tls_config_free(s->tls);
    http_proxy_free(&s->proxy);
    char *const texts[] = {s->host,       s->region,        s->access_key,
                           s->secret_key, s->session_token, s->bucket_path};
    for (size_t i = 0; i < COUNT_OF(texts); i++) mem_free(texts[i]);
    mem_free(s);
}

static const char *s3_remedy(struct str code)
{
    static const struct {
        const char *code, *remedy;
    } remedies[] = {
        {.code = "NoSuchBucket", .remedy = " (create the bucket first)"},
        {.code = "InvalidAccessKeyId", .remedy = " (check the access key ID and --s3-endpoint)"},
        {.code = "SignatureDoesNotMatch", .remedy = " (check the secret access key)"},
        {.code = "AccessDenied",
         .remedy = " (allow s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject)"},
        {.code = "RequestTimeTooSkewed", .remedy = " (set this machine's clock)"},
        {.code = "AuthorizationHeaderMalformed", .remedy = " (check --s3-region)"},
        {.code = "PermanentRedirect", .remedy = " (check --s3-region)"}};
    for (size_t i = 0; i < COUNT_OF(remedies); i++)
        if (str_is(code, remedies[i].code)) return remedies[i].remedy;
    return code.n ? "" : " (is --s3-endpoint the address of an S3 API?)";
}

static int s3_refusal(const struct s3_client *s, int status, struct str body, struct error *err)
{
    buf_auto struct buf code = BUF_INIT, message = BUF_INIT;
    s3_xml_text(body, "Code", &code);
    s3_xml_text(body, "Message", &message);
    printable_escape(&code, 0, PRINTABLE_LINE);
    printable_escape(&message, 0, PRINTABLE_LINE);
    return error_set(err, str_is(buf_str(&code), "NoSuchKey") ? E_NOTFOUND : E_IO,
                     "%s answers %d %.40s%s%.130s%s", s->host, status, code.data,
                     message.len ? ": " : "", message.data, s3_remedy(buf_str(&code)));
}

/* All four operations are idempotent, so a request is repeated if its connection breaks or the server asks for that. A
 * timeout is left to the caller, which should report it. An empty `key` addresses the bucket. */
static int s3_call(struct s3_client *s, const char *method, const char *key, const char *query,
                   struct str body, struct buf *response, struct error *err)
{
    const struct s3_credentials credentials = {s->access_key, s->secret_key, s->session_token};
    buf_auto struct buf path = BUF_INIT, headers = BUF_INIT;
    buf_printf(&path, "%s%s", s->bucket_path, *key || !*s->bucket_path ? "/" : "");
    http_put_escaped(str_of(key), "/", &path);
    s3_sign(
        &(struct s3_request){method, s->host, s->region, path.data, query, body, clock_wall_s()},
        &credentials, &headers);
    mem_auto char *target = mem_printf("%s%s%s", path.data, *query ? "?" : "", query);
    unsigned timeout_ms = S3_SILENCE_MS + (unsigned)(body.n / S3_SLOWEST_BYTES_PER_MS);
    int status;
    for (unsigned attempt = 1;; attempt++) {
        buf_clear(response);
        status = http_fetcher_call(s->fetcher, method, target, headers.data, body.p, body.n,
                                   timeout_ms, response, err);
        bool may_pass =
            status < 0 ? status != E_TIMEOUT && status != E_TOOBIG : status >= 500 || status == 429;
        if (!may_pass || attempt == S3_ATTEMPTS) break;
        usleep(attempt * S3_RETRY_PAUSE_US);
    }
    if (status < 0) return error_wrap(err, E_IO, "no answer from %s", s->host);
    return status / 100 == 2 ? 0 : s3_refusal(s, status, buf_str(response), err);
}

int s3_put(struct s3_client *s, const char *key, struct str bytes, struct error *err)
{
    buf_auto struct buf response = BUF_INIT;
    return s3_call(s, "PUT", key, "", bytes, &response, err);
}

int s3_get(struct s3_client *s, const char *key, struct buf *out, struct error *err)
{
    return s3_call(s, "GET", key, "", (struct str){0}, out, err);
}

int s3_delete(struct s3_client *s, const char *key, struct error *err)
{
    buf_auto struct buf response = BUF_INIT;
    int rc = s3_call(s, "DELETE", key, "", (struct str){0}, &response, err);
    return rc == E_NOTFOUND ? 0 : rc;
}

struct s3_listing {
    const char *prefix;
    void (*each)(void *ctx, struct str name);
    void *ctx;
};

static void s3_list_elements(const struct s3_listing *l, struct str page, const char *element,
                             const char *field)
{
    size_t skipped = strlen(l->prefix);
    for (struct str item; s3_xml_next(&page, element, &item);) {
        buf_auto struct buf key = BUF_INIT;
        if (!s3_xml_text(item, field, &key) || !str_starts(buf_str(&key), l->prefix)) continue;
        struct str name = {key.data + skipped, key.len - skipped};
        if (str_ends(name, "/")) name.n--;
        if (name.n) l->each(l->ctx, name);
    }
}

/* Requests the page after `token`, and replaces the token with that of the next page, or empties it. */
static int s3_list_page(struct s3_client *s, const struct s3_listing *l, struct buf *token,
                        struct error *err)
{
    buf_auto struct buf query = BUF_INIT, response = BUF_INIT, truncated = BUF_INIT,
                        next = BUF_INIT;
    if (token->len) {
        buf_puts(&query, "continuation-token=");
        http_put_escaped(buf_str(token), "", &query);
        buf_putc(&query, '&');
    }
    buf_puts(&query, "delimiter=%2F&list-type=2&prefix=");
    http_put_escaped(str_of(l->prefix), "", &query);
    int rc = s3_call(s, "GET", "", query.data, (struct str){0}, &response, err);
    if (rc) return rc == E_NOTFOUND ? error_wrap(err, E_IO, "cannot list the bucket") : rc;
    struct str rest = buf_str(&response), page;
    if (!s3_xml_next(&rest, "ListBucketResult", &page))
        return error_set(err, E_IO, "%s does not answer with a list of objects%s", s->host,
                         s3_remedy((struct str){0}));
    s3_list_elements(l, page, "Contents", "Key");
    s3_list_elements(l, page, "CommonPrefixes", "Prefix");
    s3_xml_text(page, "IsTruncated", &truncated);
    s3_xml_text(page, "NextContinuationToken", &next);
    bool continues = str_is(buf_str(&truncated), "true");
    if (continues && (!next.len || str_eq(buf_str(&next), buf_str(token))))
        return error_set(err, E_IO, "%s does not continue its list; it must support ListObjectsV2",
                         s->host);
    buf_clear(token);
    if (continues) buf_append(token, next.data, next.len);
    return 0;
}

int s3_list(struct s3_client *s, const char *prefix, void (*each)(void *ctx, struct str name),
            void *ctx, struct error *err)
{
    const struct s3_listing listing = {prefix, each, ctx};
    buf_auto struct buf token = BUF_INIT;
    int rc;
    do rc = s3_list_page(s, &listing, &token, err);
    while (!rc && token.len);
    return rc;
}
