#include "net/s3/s3_client.h"

#include "base/clock.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/printable.h"
#include "net/http_client/http_client.h"
#include "net/http_client/http_proxy.h"
#include "net/s3/s3_retry.h"
#include "net/s3/s3_sign.h"
#include "net/s3/s3_xml.h"

#include <sodium.h>
#include <unistd.h>

enum {
    S3_SILENCE_MS = 20 * 1000,
    /* The response starts only after the upload, so its timeout grows with the size. This allows for 32 KB/s. */
    S3_SLOWEST_BYTES_PER_MS = 32,
    S3_RESPONSE_MAX = 64 << 20,
    S3_CLONE_PATIENCE_MS = 10 * 1000,
    S3_STOP_CHECK_US = 20 * 1000,
};

struct s3_client {
    char *address, *host, *region, *access_key, *secret_key, *session_token;
    char *bucket_path; /* The start of every request path, without a trailing slash. */
    struct tls_config *tls;
    struct http_fetcher *fetcher;
    struct http_proxy proxy;
    bool has_proxy;
    bool knows_endpoint; /* The endpoint has responded like an S3 server. */
    struct s3_patience patience;
    /* Only a clone has this flag. It owns its fetcher, and borrows everything else. */
    const atomic_bool *stopped;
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
    s->has_proxy = true;
    return http_proxy_parse(&s->proxy, url, err);
}

static struct http_fetcher *s3_new_fetcher(const struct s3_client *s)
{
    struct http_fetcher *fetcher = http_fetcher_new(s->address, s->tls);
    http_fetcher_set_host(fetcher, str_of(s->host));
    http_fetcher_limit_body(fetcher, S3_RESPONSE_MAX);
    if (s->has_proxy) http_fetcher_set_dialer(fetcher, &s->proxy.dialer);
    return fetcher;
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
                            .address = mem_strdup(address)};
    /* Reverse proxies remove a default port from the Host header, which would invalidate the signature. */
    if (str_ends(str_of(s->host), url.secure ? ":443" : ":80")) *strrchr(s->host, ':') = '\0';
    rc = s3_use_proxy(s, settings->proxy, err);
    if (!rc) s->fetcher = s3_new_fetcher(s);
    if (rc)
        s3_close(s);
    else
        *out = s;
    return rc;
}

void s3_set_patience(struct s3_client *s, struct s3_patience patience)
{
    s->patience = patience;
}

struct s3_client *s3_clone(const struct s3_client *s, const atomic_bool *stopped)
{
    struct s3_client *clone = mem_new(struct s3_client);
    *clone = *s;
    clone->fetcher = s3_new_fetcher(s);
    clone->stopped = stopped;
    if (clone->patience.ms < S3_CLONE_PATIENCE_MS) clone->patience.ms = S3_CLONE_PATIENCE_MS;
    return clone;
}

void s3_close(struct s3_client *s)
{
    if (!s) return;
    http_fetcher_free(s->fetcher);
    if (s->stopped) {
        mem_free(s);
        return;
    }
    tls_config_free(s->tls);
    http_proxy_free(&s->proxy);
    char *const texts[] = {s->address,    s->host,          s->region,     s->access_key,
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
        {.code = "InvalidObjectState", .remedy = " (restore the object from its archive class)"},
        {.code = "TemporaryRedirect", .remedy = " (if this persists, check --s3-region)"},
        {.code = "PermanentRedirect", .remedy = " (check --s3-region)"}};
    for (size_t i = 0; i < COUNT_OF(remedies); i++)
        if (str_is(code, remedies[i].code)) return remedies[i].remedy;
    return code.n ? "" : " (is --s3-endpoint the address of an S3 API?)";
}

static void s3_describe(const struct s3_client *s, int status, struct str body, struct error *err)
{
    buf_auto struct buf code = BUF_INIT, message = BUF_INIT;
    s3_xml_text(body, "Code", &code);
    s3_xml_text(body, "Message", &message);
    printable_escape(&code, 0, PRINTABLE_LINE);
    printable_escape(&message, 0, PRINTABLE_LINE);
    error_set(err, status / 100 == 4 && str_is(buf_str(&code), "NoSuchKey") ? E_NOTFOUND : E_IO,
              "%s answers %d %.40s%s%.130s%s", s->host, status, code.data, message.len ? ": " : "",
              message.data, code.len || !s->knows_endpoint ? s3_remedy(buf_str(&code)) : "");
}

struct s3_operation {
    const char *method;
    const char *key;   /* The key is "" for a list. */
    const char *query; /* Only a list has a query. */
    struct str body;
};

/* Each attempt is signed again, because a signature expires. */
static enum s3_outcome s3_attempt(struct s3_client *s, const struct s3_operation *op,
                                  unsigned silence_ms, struct buf *response, struct error *err)
{
    const struct s3_credentials credentials = {s->access_key, s->secret_key, s->session_token};
    const char *query = str_not_null(op->query);
    buf_auto struct buf path = BUF_INIT, headers = BUF_INIT;
    buf_printf(&path, "%s%s", s->bucket_path, *op->key || !*s->bucket_path ? "/" : "");
    http_put_escaped(str_of(op->key), "/", &path);
    s3_sign(&(struct s3_request){op->method, s->host, s->region, path.data, query, op->body,
                                 clock_wall_s()},
            &credentials, &headers);
    mem_auto char *target = mem_printf("%s%s%s", path.data, *query ? "?" : "", query);
    unsigned timeout_ms = silence_ms + (unsigned)(op->body.n / S3_SLOWEST_BYTES_PER_MS);
    buf_clear(response);
    int status = http_fetcher_call(s->fetcher, op->method, target, headers.data, op->body.p,
                                   op->body.n, timeout_ms, response, err);
    enum s3_outcome outcome =
        s3_outcome_of(status, buf_str(response), *query ? "ListBucketResult" : NULL);
    if (status < 0)
        error_wrap(err, E_IO, "no answer from %s", s->host);
    else if (status / 100 == 2 && outcome == S3_BROKEN)
        error_set(err, E_IO, "%s does not answer with %s%s", s->host,
                  *query ? "a list of objects" : "an S3 response", s3_remedy((struct str){0}));
    else if (outcome != S3_SUCCEEDED)
        s3_describe(s, status, buf_str(response), err);
    if (outcome == S3_SUCCEEDED || outcome == S3_DEFERRED) s->knows_endpoint = true;
    return outcome;
}

static bool s3_is_stopped(const struct s3_client *s)
{
    return s->stopped && atomic_load(s->stopped);
}

/* Returns false if the client was stopped. */
static bool s3_pause(const struct s3_client *s, unsigned ms)
{
    for (uint64_t end_ms = clock_now_ms() + ms; !s3_is_stopped(s) && clock_now_ms() < end_ms;)
        usleep(S3_STOP_CHECK_US);
    return !s3_is_stopped(s);
}

/* All four operations are idempotent, so any request can be repeated. A redirect is retried rather than followed, so
 * that credentials go only to the configured endpoint. Returns E_NOTFOUND, E_DENIED for any other refusal, or E_IO. */
static int s3_call(struct s3_client *s, const struct s3_operation *op, struct buf *response,
                   struct error *err)
{
    struct s3_attempts attempts = {.patience_ms = s->patience.ms};
    struct error cause = {0};
    uint64_t began_ms = clock_now_ms();
    /* A new connection usually fixes a stall, so a client that has the time for one tries it early. */
    unsigned silence_ms = s->patience.ms > S3_SILENCE_MS ? S3_SILENCE_MS / 2 : S3_SILENCE_MS;
    for (;; silence_ms = S3_SILENCE_MS) {
        enum s3_outcome outcome = s3_attempt(s, op, silence_ms, response, &cause);
        if (outcome == S3_SUCCEEDED) return 0;
        if (outcome == S3_REFUSED)
            return error_set(err, cause.code == E_NOTFOUND ? E_NOTFOUND : E_DENIED, "%s",
                             cause.text);
        attempts.count++;
        attempts.elapsed_ms = clock_now_ms() - began_ms;
        attempts.knows_endpoint = s->knows_endpoint;
        unsigned pause_ms = s3_retry_pause_ms(outcome, &attempts, randombytes_random());
        if (pause_ms && s->patience.on_retry && !s3_is_stopped(s))
            s->patience.on_retry(op->key, &cause);
        if (!pause_ms || !s3_pause(s, pause_ms)) break;
    }
    if (!s->patience.on_retry) return error_set(err, E_IO, "%s", cause.text);
    return error_set(err, E_IO, "%.350s; gave up after %u attempts in %u s", cause.text,
                     attempts.count, (unsigned)(attempts.elapsed_ms / 1000));
}

/* Changes the code of an error, and keeps its message. */
static int s3_fail_as(int code, struct error *err)
{
    if (err) err->code = code;
    return code;
}

int s3_put(struct s3_client *s, const char *key, struct str bytes, struct error *err)
{
    buf_auto struct buf response = BUF_INIT;
    const struct s3_operation op = {.method = "PUT", .key = key, .body = bytes};
    return s3_call(s, &op, &response, err) ? s3_fail_as(E_IO, err) : 0;
}

bool s3_last_object_expires(const struct s3_client *s)
{
    return http_headers_find(http_fetcher_headers(s->fetcher), "x-amz-expiration").n > 0;
}

struct s3_search {
    const char *name;
    bool is_found;
};

static void s3_search_name(void *ctx, struct str name, uint64_t stamp)
{
    struct s3_search *search = ctx;
    (void)stamp;
    if (str_is(name, search->name)) search->is_found = true;
}

/* A refusal can concern the credentials or this one object, and some servers also answer 403 for a missing key. A list
 * of the object's folder tells the three apart. */
int s3_get(struct s3_client *s, const char *key, struct buf *out, struct error *err)
{
    const struct s3_operation op = {.method = "GET", .key = key};
    int rc = s3_call(s, &op, out, err);
    if (rc != E_DENIED) return rc;
    const char *slash = strrchr(key, '/');
    struct s3_search search = {.name = slash ? slash + 1 : key};
    mem_auto char *folder = mem_strndup(key, (size_t)(search.name - key));
    if (s3_list(s, folder, s3_search_name, &search, err)) return E_IO;
    /* The object may have been created between the two requests. */
    return search.is_found ? s3_call(s, &op, out, err) : s3_fail_as(E_NOTFOUND, err);
}

int s3_delete(struct s3_client *s, const char *key, struct error *err)
{
    buf_auto struct buf response = BUF_INIT;
    int rc = s3_call(s, &(struct s3_operation){.method = "DELETE", .key = key}, &response, err);
    return rc == E_NOTFOUND ? 0 : rc;
}

struct s3_listing {
    const char *prefix;
    void (*each)(void *ctx, struct str name, uint64_t stamp);
    void *ctx;
};

static uint64_t s3_stamp_of(struct str item)
{
    static const char *const fields[] = {"Size", "ETag", "LastModified", "StorageClass"};
    buf_auto struct buf text = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(fields); i++) s3_xml_text(item, fields[i], &text);
    return digest_of(text.data, text.len).lane[0];
}

static void s3_list_elements(const struct s3_listing *l, struct str page, const char *element,
                             const char *field)
{
    size_t skipped = strlen(l->prefix);
    for (struct str item; s3_xml_next(&page, element, &item);) {
        buf_auto struct buf key = BUF_INIT;
        if (!s3_xml_text(item, field, &key) || !str_starts(buf_str(&key), l->prefix)) continue;
        struct str name = {key.data + skipped, key.len - skipped};
        if (str_ends(name, "/")) name.n--;
        if (name.n) l->each(l->ctx, name, s3_stamp_of(item));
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
    const struct s3_operation op = {.method = "GET", .key = "", .query = query.data};
    int rc = s3_call(s, &op, &response, err);
    if (rc == E_NOTFOUND) return error_wrap(err, E_IO, "cannot list the bucket");
    if (rc) return s3_fail_as(E_IO, err);
    const struct str page = buf_str(&response);
    s3_list_elements(l, page, "Contents", "Key");
    s3_list_elements(l, page, "CommonPrefixes", "Prefix");
    s3_xml_text(page, "IsTruncated", &truncated);
    s3_xml_text(page, "NextContinuationToken", &next);
    bool continues = str_is(buf_str(&truncated), "true");
    if (continues && (!next.len || str_eq(buf_str(&next), buf_str(token))))
        return error_set(err, E_IO,
                         "%s does not paginate its object list; it must support ListObjectsV2",
                         s->host);
    buf_clear(token);
    if (continues) buf_append(token, next.data, next.len);
    return 0;
}

int s3_list(struct s3_client *s, const char *prefix,
            void (*each)(void *ctx, struct str name, uint64_t stamp), void *ctx, struct error *err)
{
    const struct s3_listing listing = {prefix, each, ctx};
    buf_auto struct buf token = BUF_INIT;
    int rc;
    do rc = s3_list_page(s, &listing, &token, err);
    while (!rc && token.len);
    return rc;
}
