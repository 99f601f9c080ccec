/* Builds an exchange from an HTTP/1.x request, and rejects requests that are valid syntax but unsafe or too large. */
#include "net/http_server/http_server_internal.h"

#include <assert.h>

static_assert(HTTP_TARGET_MAX + HTTP_HEADERS_MAX + 8 * HTTP_FIELDS_MAX <=
                  HTTP1_REQUEST_OVERHEAD_MAX,
              "the parser's limit also counts separators and line endings");

static bool http_reject(struct http_session *s, int status)
{
    s->reject_with = (unsigned short)status;
    return false;
}

/* Enforces the server-wide memory limit for incomplete requests. It must be called whenever the request's buffers
 * grow. */
static bool http_check_memory(struct http_session *s)
{
    int status = http_incomplete_grow(s);
    return status ? http_reject(s, status) : true;
}

static struct http_session *http_session_of(struct http1_parser *p)
{
    return container_of(p, struct http_session, parser);
}

int http_add_target(struct http_exchange *x, const char *at, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (at[i] <= ' ' || at[i] > '~') return 400;
    if (x->target_n + n > HTTP_TARGET_MAX) return 414;
    buf_append(&x->head, at, n);
    x->target_n += (uint32_t)n;
    return 0;
}

static bool http_on_target(struct http1_parser *p, struct str piece)
{
    struct http_session *s = http_session_of(p);
    int status = http_add_target(s->x, piece.p, piece.n);
    return status ? http_reject(s, status) : http_check_memory(s);
}

static struct http_field *http_field_new(struct http_exchange *x)
{
    if (x->field_count == x->field_cap) {
        x->field_cap = x->field_cap ? 2 * x->field_cap : 16;
        x->fields = mem_resize(x->fields, x->field_cap * sizeof *x->fields);
    }
    struct http_field *f = &x->fields[x->field_count++];
    *f = (struct http_field){.name_at = (uint32_t)x->head.len};
    return f;
}

static bool http_headers_fit(const struct http_exchange *x, size_t more)
{
    return x->head.len - x->target_n + more <= HTTP_HEADERS_MAX;
}

static struct str http_trim(struct str v)
{
    while (v.n && (*v.p == ' ' || *v.p == '\t')) v.p++, v.n--;
    while (v.n && (v.p[v.n - 1] == ' ' || v.p[v.n - 1] == '\t')) v.n--;
    return v;
}

int http_add_field(struct http_exchange *x, struct str name, struct str value)
{
    value = http_trim(value);
    if (x->field_count == HTTP_FIELDS_MAX || !http_headers_fit(x, name.n + value.n)) return 431;
    struct http_field *f = http_field_new(x);
    f->name_n = (uint32_t)name.n;
    f->value_at = f->name_at + f->name_n;
    f->value_n = (uint32_t)value.n;
    buf_append(&x->head, name.p, name.n);
    buf_append(&x->head, value.p, value.n);
    return 0;
}

static bool http_on_name(struct http1_parser *p, struct str piece)
{
    struct http_session *s = http_session_of(p);
    struct http_exchange *x = s->x;
    if (!http_headers_fit(x, piece.n)) return http_reject(s, 431);
    if (s->value_last && x->field_count == HTTP_FIELDS_MAX) return http_reject(s, 431);
    struct http_field *f = s->value_last ? http_field_new(x) : &x->fields[x->field_count - 1];
    s->value_last = false;
    buf_append(&x->head, piece.p, piece.n);
    f->name_n += (uint32_t)piece.n;
    f->value_at = (uint32_t)x->head.len;
    return http_check_memory(s);
}

static bool http_on_value(struct http1_parser *p, struct str piece)
{
    struct http_session *s = http_session_of(p);
    struct http_exchange *x = s->x;
    if (!http_headers_fit(x, piece.n)) return http_reject(s, 431);
    s->value_last = true;
    buf_append(&x->head, piece.p, piece.n);
    x->fields[x->field_count - 1].value_n += (uint32_t)piece.n;
    return http_check_memory(s);
}

static void http_trim_fields(struct http_exchange *x)
{
    for (unsigned i = 0; i < x->field_count; i++) {
        struct str value = http_trim(http_field_value(x, i));
        x->fields[i].value_at = (uint32_t)(value.p - x->head.data);
        x->fields[i].value_n = (uint32_t)value.n;
    }
}

struct http_framing {
    unsigned hosts, lengths, encodings;
    uint64_t length;
};

/* Reads the headers that determine where the request ends, and requires exactly one Host header in HTTP/1.1. Returns 0,
 * or the status with which to reject the request. The length must be stated only once, because a proxy could otherwise
 * interpret the request differently. */
static int http_read_framing(const struct http_exchange *x, struct http_framing *f)
{
    for (unsigned i = 0; i < x->field_count; i++) {
        struct str name = http_field_name(x, i), value = http_field_value(x, i);
        if (name.n == 0) return 400;
        if (http_text_is(name, "host")) f->hosts++;
        if (http_text_is(name, "content-length")) {
            f->lengths++;
            if (!str_to_u64(value, &f->length)) return 400;
        }
        if (http_text_is(name, "transfer-encoding")) {
            f->encodings++;
            if (!http_text_is(value, "chunked")) return 501;
        }
    }
    if (f->lengths > 1 || f->encodings > 1 || (f->lengths && f->encodings)) return 400;
    if (x->http10 ? f->encodings > 0 : f->hosts != 1) return 400;
    return 0;
}

int http_expectation(const struct http_exchange *x, bool has_body)
{
    struct str expect = http_header(x, "Expect");
    if (!expect.p || x->http10) return 0;
    if (!http_text_is(expect, "100-continue")) return 417;
    return has_body ? 100 : 0;
}

static int http_expect(struct http_session *s, bool has_body)
{
    static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
    int status = http_expectation(s->x, has_body);
    if (status != 100) return status;
    conn_write(s->conn, go_on, sizeof go_on - 1);
    return 0;
}

static bool http_on_head(struct http1_parser *p)
{
    struct http_session *s = http_session_of(p);
    struct http_exchange *x = s->x;
    if (p->head.major != 1 || p->head.minor > 1) return http_reject(s, 505);
    if (strcmp(p->head.method, "CONNECT") == 0) return http_reject(s, 501);
    x->http10 = p->head.minor == 0;
    x->keep_alive = p->head.keep_alive;
    x->method = p->head.method;
    x->is_head = strcmp(x->method, "HEAD") == 0;
    http_trim_fields(x);
    const struct http_server_options *o = &s->server->options;
    struct http_framing framing = {0};
    int status = http_read_framing(x, &framing);
    if (status == 0) status = http_parse_target(x);
    bool has_body = framing.length || framing.encodings;
    if (status == 0 && has_body && o->admit) status = o->admit(o->ctx, x);
    if (status == 0 && framing.length > o->body_max) status = http_upload_begin(x);
    if (status == 0) status = http_expect(s, has_body);
    return status ? http_reject(s, status) : true;
}

static bool http_on_body(struct http1_parser *p, struct str piece)
{
    struct http_session *s = http_session_of(p);
    struct http_exchange *x = s->x;
    int status = x->body.len + piece.n > s->server->options.body_max ? http_upload_begin(x) : 0;
    if (status) return http_reject(s, status);
    buf_append(&x->body, piece.p, piece.n);
    return x->is_upload || http_check_memory(s);
}

void http_parse_begin(struct http_session *s)
{
    static const struct http1_events events = {.target = http_on_target,
                                               .name = http_on_name,
                                               .value = http_on_value,
                                               .head = http_on_head,
                                               .body = http_on_body};
    http1_begin(&s->parser, HTTP1_REQUEST, &events);
    s->value_last = true;
    s->reject_with = 0;
}

int http_parse(struct http_session *s, const char *bytes, size_t n, size_t *used)
{
    assert(s->x && (s->x->stage == HTTP_READING || http_upload_is_arriving(s->x)));
    switch (http1_parse(&s->parser, bytes, n, used)) {
    case HTTP1_INCOMPLETE:
        return 0;
    case HTTP1_COMPLETE:
        return 1;
    case HTTP1_STOPPED:
        return s->reject_with;
    case HTTP1_TOO_LARGE:
        return 431;
    default:
        return 400;
    }
}

void http_replace_header(struct http_exchange *x, const char *name, struct str value)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < x->field_count; i++)
        if (!http_text_is(http_field_name(x, i), name)) x->fields[kept++] = x->fields[i];
    x->field_count = kept;
    if (value.n) {
        /* Copy the value, because it may point into x->head, which can be reallocated. */
        buf_auto struct buf copy = BUF_INIT;
        buf_append(&copy, value.p, value.n);
        struct http_field *f = http_field_new(x);
        f->name_n = (uint32_t)strlen(name);
        f->value_at = f->name_at + f->name_n;
        f->value_n = (uint32_t)copy.len;
        buf_puts(&x->head, name);
        buf_append(&x->head, copy.data, copy.len);
    }
    x->params_parsed = false;
    /* x->path and x->query may point into the old x->head, so compute them again. */
    if (http_parse_target(x)) x->path = x->query = STR("");
}
