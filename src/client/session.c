#include "client/session.h"

#include "base/clock.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "client/credentials.h"
#include "net/http_client/http_client.h"
#include "net/http_client/http_proxy.h"
#include "proto/codec/json.h"
#include "terminal/print.h"
#include "version.h"

#include <assert.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>
#include <uv.h>

enum { SILENCE_MS = 60 * 1000, PROGRESS_MS = 1000 };

struct session {
    struct digest last_warning;
    uv_loop_t loop;
    struct http_client *client;
    struct kubeconfig *files;
    struct kube_access access;
    struct server_url url;
    struct credentials credentials;
    struct buf headers; /* The header lines from session_add_header. */
    /* The master that the options selected, and the position of access_other_master among the others. */
    struct kube_access chosen;
    size_t next_master;
    bool has_fixed_server, uses_proxies;
    struct http_proxy proxy;
    const char *agent;
    /* The request in progress, its response and its error. */
    const struct session_call *call;
    struct session_answer *answer;
    struct error err;
    struct http_call *running;
    uint64_t started_ms;
    int exceeded; /* E_TIMEOUT or E_TOOBIG if the request was canceled at one of its limits. */
    uv_timer_t deadline, progress;
    const char *progress_text;
    bool progress_shown;
    int64_t lag_ms, clock_offset_ms;
};

/* Replaces the client with one for this master. It changes nothing on failure. */
static int session_connect(struct session *s, const struct kube_access *access, struct error *err)
{
    struct server_url url;
    struct credentials credentials = {0};
    struct kube_access direct = *access;
    const char *proxy = NULL;
    int rc = server_url_parse(access->server, &url, err);
    if (!rc && s->uses_proxies && url.secure) {
        proxy = access->proxy_url ? access->proxy_url : http_proxy_from_environment(url.address);
        direct.proxy_url = NULL;
    }
    if (proxy && http_proxy_parse(&s->proxy, str_of(proxy), err))
        rc = error_wrap(err, E_UNSUPPORTED, "%s", access->proxy_url ? "proxy-url" : "HTTPS_PROXY");
    if (!rc) rc = credentials_load(&direct, url.secure, &credentials, err);
    if (rc) {
        credentials_free(&credentials);
        return rc;
    }
    if (s->client) http_client_close(s->client);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    credentials_free(&s->credentials);
    s->access = *access;
    s->url = url;
    s->credentials = credentials;
    s->client = http_client_new(&s->loop, s->url.address, s->credentials.tls);
    if (proxy) http_client_set_dialer(s->client, &s->proxy.dialer);
    if (access->tls_server_name) http_client_set_tls_name(s->client, access->tls_server_name);
    return 0;
}

int session_open(const struct access_options *o, const char *agent, struct session **out,
                 struct error *err)
{
    struct session *s = mem_new(struct session);
    int failed = uv_loop_init(&s->loop);
    if (failed) {
        mem_free(s);
        return error_set(err, E_IO, "event loop: %s", uv_strerror(failed));
    }
    uv_timer_init(&s->loop, &s->deadline);
    uv_timer_init(&s->loop, &s->progress);
    s->agent = agent;
    s->files = kubeconfig_new();
    s->has_fixed_server = o->server;
    s->uses_proxies = o->uses_proxies;
    int rc = access_find(o, s->files, &s->chosen, err);
    if (!rc) rc = session_connect(s, &s->chosen, err);
    if (rc) {
        session_close(s);
        return rc;
    }
    *out = s;
    return 0;
}

bool session_has_other_masters(struct session *s)
{
    return !s->has_fixed_server && access_other_master(s->files, &s->chosen, &(size_t){0});
}

int session_reconnect(struct session *s, struct error *err)
{
    struct kube_access next = s->chosen, other;
    const struct kube_choice choice = {
        .context = s->has_fixed_server
                       ? NULL
                       : access_other_master(s->files, &s->chosen, &s->next_master)};
    if (!choice.context) s->next_master = 0;
    /* Only the address is taken from the other context, because its user may have more permissions. */
    if (choice.context && !kubeconfig_choose(s->files, &choice, &other, NULL) &&
        str_starts(str_of(other.server), "https://")) {
        next.server = other.server;
        next.tls_server_name = other.tls_server_name;
    }
    return session_connect(s, &next, err);
}

int session_renew_credentials(struct session *s, struct error *err)
{
    const struct kube_access same = s->access;
    return session_connect(s, &same, err);
}

void session_close(struct session *s)
{
    if (!s) return;
    if (s->client) http_client_close(s->client);
    uv_close((uv_handle_t *)&s->deadline, NULL);
    uv_close((uv_handle_t *)&s->progress, NULL);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    int busy = uv_loop_close(&s->loop);
    assert(busy == 0);
    credentials_free(&s->credentials);
    buf_free(&s->headers);
    http_proxy_free(&s->proxy);
    kubeconfig_free(s->files);
    mem_free(s);
}

const char *session_server(const struct session *s)
{
    return s->access.server;
}

const char *session_namespace(const struct session *s)
{
    return s->access.ns ? s->access.ns : "default";
}

/* Prints the response's Warning headers as kubectl does. They have the form: Warning: 299 - "text". */
static void session_show_warnings(struct str headers, const struct session_call *call,
                                  struct digest *last)
{
    static const char deprecated[] = " is deprecated";
    for (struct str name, value; http_header_next(&headers, &name, &value);) {
        if (name.n != 7 || strncasecmp(name.p, "Warning", 7) != 0) continue;
        buf_auto struct buf packed = BUF_INIT;
        const char *text = memchr(value.p, '"', value.n);
        if (!text || json_parse(text, value.n - (size_t)(text - value.p), &packed, NULL)) continue;
        struct str shown = mp_str(mp_read_buf(&packed));
        if (call->quiet && memmem(shown.p, shown.n, deprecated, strlen(deprecated))) continue;
        if (call->warnings) {
            buf_printf(call->warnings, "%.*s\n", STR_ARGS(shown));
            continue;
        }
        struct digest said = digest_of(value.p, value.n);
        /* Each page of a paginated response repeats the warning. */
        if (digest_equal(&said, last)) continue;
        *last = said;
        print_line(stderr, "Warning: %.*s", STR_ARGS(shown));
    }
}

static void session_read_times(struct session *s, struct str headers)
{
    enum { LAG_MAX_S = 1000 * 1000 * 1000 };
    for (struct str name, value; http_header_next(&headers, &name, &value);) {
        mem_auto char *key = mem_strndup(name.p, name.n), *text = mem_strndup(value.p, value.n);
        struct tm date = {0};
        if (!strcasecmp(key, "Date") && strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &date))
            s->clock_offset_ms = (int64_t)timegm(&date) * 1000 + 500 - clock_wall_ms();
        double lag_s = strcasecmp(key, "Logship-Lag-Seconds") ? 0 : strtod(text, NULL);
        if (lag_s > LAG_MAX_S) lag_s = LAG_MAX_S;
        if (lag_s * 1000 > (double)s->lag_ms) s->lag_ms = (int64_t)(lag_s * 1000);
    }
}

int64_t session_lag_ms(const struct session *s)
{
    return s->lag_ms;
}

int64_t session_clock_offset_ms(const struct session *s)
{
    return s->clock_offset_ms;
}

void session_show_progress(struct session *s, const char *text)
{
    const char *terminal = getenv("TERM");
    if (isatty(STDERR_FILENO) && terminal && strcmp(terminal, "dumb") != 0) s->progress_text = text;
}

static void session_on_progress(uv_timer_t *timer)
{
    struct session *s = container_of(timer, struct session, progress);
    fprintf(stderr, "\r%s... %u s", s->progress_text,
            (unsigned)((clock_now_ms() - s->started_ms + PROGRESS_MS / 2) / 1000));
    s->progress_shown = true;
}

static void session_end_progress(struct session *s)
{
    uv_timer_stop(&s->progress);
    if (s->progress_shown) fputs("\r\x1b[K", stderr);
    s->progress_shown = false;
}

static void session_on_deadline(uv_timer_t *timer)
{
    struct session *s = container_of(timer, struct session, deadline);
    s->exceeded = E_TIMEOUT;
    http_call_cancel(s->running);
}

static void session_on_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    struct session *s = http_call_data(c);
    session_end_progress(s);
    session_show_warnings(http_call_headers(c), s->call, &s->last_warning);
    session_read_times(s, http_call_headers(c));
    s->answer->status = status;
}

static void session_on_body(struct http_call *c, const void *bytes, size_t n)
{
    struct session *s = http_call_data(c);
    if (s->call->stream && s->answer->status == 200)
        s->call->stream(bytes, n);
    else
        buf_append(&s->answer->text, bytes, n);
    if (!s->call->body_max || s->answer->text.len <= s->call->body_max) return;
    s->exceeded = E_TOOBIG;
    http_call_cancel(c);
}

static void session_on_done(struct http_call *c, const struct error *err)
{
    struct session *s = http_call_data(c);
    s->err = *err;
    session_end_progress(s);
    uv_timer_stop(&s->deadline);
    uv_stop(&s->loop);
}

void session_add_header(struct session *s, const char *name, struct str value)
{
    buf_printf(&s->headers, "%s: %.*s\r\n", name, STR_ARGS(value));
}

int session_request(struct session *s, const struct session_call *call, struct session_answer *out,
                    struct error *err)
{
    static const struct http_call_events events = {
        .status = session_on_status, .body = session_on_body, .done = session_on_done};
    buf_auto struct buf headers = BUF_INIT, target = BUF_INIT;
    buf_printf(&target, "%s%s", s->url.prefix, call->path);
    if (call->headers) buf_puts(&headers, call->headers);
    buf_printf(&headers, "Accept: application/json\r\nUser-Agent: %s/%s\r\n", s->agent,
               LOGSHIP_VERSION);
    buf_append(&headers, s->credentials.headers.data, s->credentials.headers.len);
    buf_append(&headers, s->headers.data, s->headers.len);
    if (call->content_type) buf_printf(&headers, "Content-Type: %s\r\n", call->content_type);
    out->status = 0;
    buf_clear(&out->packed);
    buf_clear(&out->text);
    s->call = call;
    s->answer = out;
    s->exceeded = 0;
    s->started_ms = clock_now_ms();
    /* libuv measures timeouts from the loop's cached time, which has not advanced since the last request. */
    uv_update_time(&s->loop);
    if (call->total_ms) uv_timer_start(&s->deadline, session_on_deadline, call->total_ms, 0);
    if (s->progress_text && !call->stream)
        uv_timer_start(&s->progress, session_on_progress, PROGRESS_MS, PROGRESS_MS);
    s->running =
        http_call(s->client, call->method, target.data, headers.data, call->body.p, call->body.n,
                  call->stream || call->silence_ms ? call->silence_ms : SILENCE_MS, &events, s);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    if (s->exceeded)
        return error_set(err, s->exceeded, "the response of %s %s", s->access.server,
                         s->exceeded == E_TOOBIG ? "is too large" : "takes too long");
    if (s->err.code == E_DENIED)
        return error_set(
            err, E_DENIED,
            "%s cannot be trusted: %s\n  The kubeconfig's certificate-authority must be "
            "that of this cluster, and its certificate must name the host.",
            s->access.server, s->err.text);
    if (s->err.code == E_CLOSED && strncmp(s->access.server, "https://", 8) != 0)
        return error_set(err, s->err.code, "%s does not answer HTTP: masters want https://",
                         s->access.server);
    if (s->err.code)
        return error_set(err, s->err.code,
                         "%s does not answer: %s\n  Does the master run? Any other does as well: "
                         "--context NAME or --server URL.",
                         s->access.server, s->err.text);
    if (out->text.len) json_parse(out->text.data, out->text.len, &out->packed, NULL);
    return 0;
}

bool session_lacks_path(const struct session_answer *a)
{
    struct mp message = mp_get(mp_read_buf(&a->packed), "message");
    return a->status == 404 &&
           (!message.s.n || mp_is(message, "the server could not find the requested resource"));
}

int session_refusal(const struct session *s, const struct session_answer *a, const char *right,
                    struct error *err)
{
    struct str why = mp_str(mp_get(mp_read_buf(&a->packed), "message"));
    if (!why.n) why = (struct str){a->text.data, a->text.len < 300 ? a->text.len : 300};
    buf_auto struct buf shown = BUF_INIT;
    /* Sanitize the message, because it may quote object names or text from a webhook. */
    printable_put(text_trim(why), &shown);
    why = buf_str(&shown);
    if (a->status == 401)
        return error_set(err, E_DENIED,
                         "%s does not know who you are (401): the %s%s%s has expired, or is of "
                         "another cluster",
                         s->access.server,
                         s->access.user ? "certificate or token of user '"
                                        : "given certificate or token",
                         s->access.user ? s->access.user : "", s->access.user ? "'" : "");
    if (a->status == 403)
        return error_set(err, E_DENIED, "%.*s%s%s", STR_ARGS(why), right ? "\n  " : "",
                         right ? right : "");
    return error_set(err, a->status == 404 ? E_NOTFOUND : E_INVALID, "%.*s%s", STR_ARGS(why),
                     why.n ? "" : "the master refuses without a reason");
}

void session_answer_free(struct session_answer *a)
{
    buf_free(&a->packed);
    buf_free(&a->text);
    a->status = 0;
}
