/* Parses HTTP/1.x requests with http_parser, and rejects input that this parser accepts but a strict server must
 * not. */
#include "net/http_server/http_server_internal.h"

#include <assert.h>
#include <pthread.h>

static int http_reject(struct http_session *s, int status)
{
    s->reject_with = (unsigned short)status;
    return -1;
}

/* Enforces the server-wide memory limit for incomplete requests. It must be called whenever the request's buffers
 * grow. */
static int http_check_memory(struct http_session *s)
{
    int status = http_incomplete_grow(s);
    return status ? http_reject(s, status) : 0;
}

static struct http_session *http_session_of(http_parser *p)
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

static int http_on_url(http_parser *p, const char *at, size_t n)
{
    struct http_session *s = http_session_of(p);
    if (!http_line_ends_content(&s->line_ends, at, n, HTTP_HEAD_PART)) return http_reject(s, 400);
    int status = http_add_target(s->x, at, n);
    return status ? http_reject(s, status) : http_check_memory(s);
}

static bool http_is_token(const char *at, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        unsigned char c = (unsigned char)at[i];
        if (c <= ' ' || c >= 127 || strchr("\"(),/:;<=>?@[\\]{}", c)) return false;
    }
    return true;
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

int http_add_field(struct http_exchange *x, struct str name, struct str value)
{
    if (x->field_count == HTTP_FIELDS_MAX || x->head.len + name.n + value.n > HTTP_HEAD_MAX)
        return 431;
    struct http_field *f = http_field_new(x);
    f->name_n = (uint32_t)name.n;
    f->value_at = f->name_at + f->name_n;
    f->value_n = (uint32_t)value.n;
    buf_append(&x->head, name.p, name.n);
    buf_append(&x->head, value.p, value.n);
    return 0;
}

bool http_method_parse(struct str text, enum http_method *out)
{
#define X(number, name, string)                                                                    \
    if (str_is(text, #string)) {                                                                   \
        *out = HTTP_##name;                                                                        \
        return true;                                                                               \
    }
    HTTP_METHOD_MAP(X)
#undef X
    return false;
}

static int http_on_field(http_parser *p, const char *at, size_t n)
{
    struct http_session *s = http_session_of(p);
    struct http_exchange *x = s->x;
    if (!http_line_ends_content(&s->line_ends, at, n, HTTP_HEAD_PART) || !http_is_token(at, n))
        return http_reject(s, 400);
    if (p->flags & F_TRAILING) return 0; /* Trailers are ignored. */
    if (x->head.len + n > HTTP_HEAD_MAX) return http_reject(s, 431);
    if (s->value_last && x->field_count == HTTP_FIELDS_MAX) return http_reject(s, 431);
    struct http_field *f = s->value_last ? http_field_new(x) : &x->fields[x->field_count - 1];
    s->value_last = false;
    buf_append(&x->head, at, n);
    f->name_n += (uint32_t)n;
    f->value_at = (uint32_t)x->head.len;
    return http_check_memory(s);
}

static int http_on_value(http_parser *p, const char *at, size_t n)
{
    struct http_session *s = http_session_of(p);
    struct http_exchange *x = s->x;
    if (!http_line_ends_content(&s->line_ends, at, n, HTTP_HEAD_PART)) return http_reject(s, 400);
    for (size_t i = 0; i < n; i++)
        if (((unsigned char)at[i] < ' ' && at[i] != '\t') || at[i] == 127)
            return http_reject(s, 400);
    if (p->flags & F_TRAILING) return 0;
    if (x->head.len + n > HTTP_HEAD_MAX) return http_reject(s, 431);
    s->value_last = true;
    buf_append(&x->head, at, n);
    x->fields[x->field_count - 1].value_n += (uint32_t)n;
    return http_check_memory(s);
}

static void http_trim_fields(struct http_exchange *x)
{
    for (unsigned i = 0; i < x->field_count; i++) {
        struct http_field *f = &x->fields[i];
        const char *v = x->head.data + f->value_at;
        while (f->value_n && (v[f->value_n - 1] == ' ' || v[f->value_n - 1] == '\t')) f->value_n--;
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

static int http_on_headers(http_parser *p)
{
    struct http_session *s = http_session_of(p);
    struct http_exchange *x = s->x;
    if (p->http_major != 1 || p->http_minor > 1) return http_reject(s, 505);
    if (p->method == HTTP_CONNECT) return http_reject(s, 501);
    x->http10 = p->http_minor == 0;
    x->keep_alive = http_should_keep_alive(p);
    x->method = (enum http_method)p->method;
    x->is_head = x->method == HTTP_HEAD;
    http_trim_fields(x);
    const struct http_server_options *o = &s->server->options;
    struct http_framing framing = {0};
    int status = http_read_framing(x, &framing);
    if (status == 0) status = http_parse_target(x);
    bool has_body = framing.length || framing.encodings;
    if (status == 0 && has_body && o->admit) status = o->admit(o->ctx, x);
    if (status == 0 && framing.length > o->body_max) status = 413;
    if (status == 0) status = http_expect(s, has_body);
    return status ? http_reject(s, status) : 0;
}

static int http_on_body(http_parser *p, const char *at, size_t n)
{
    struct http_session *s = http_session_of(p);
    enum http_part part = p->flags & F_CHUNKED ? HTTP_CHUNK : HTTP_BODY;
    if (!http_line_ends_content(&s->line_ends, at, n, part)) return http_reject(s, 400);
    if (s->x->body.len + n > s->server->options.body_max) return http_reject(s, 413);
    buf_append(&s->x->body, at, n);
    return http_check_memory(s);
}

static int http_on_complete(http_parser *p)
{
    struct http_session *s = http_session_of(p);
    s->complete = true;
    /* A pipelined request must wait until this one has been answered. */
    http_parser_pause(p, 1);
    return 0;
}

static const http_parser_settings http_settings = {
    .on_url = http_on_url,
    .on_header_field = http_on_field,
    .on_header_value = http_on_value,
    .on_headers_complete = http_on_headers,
    .on_body = http_on_body,
    .on_message_complete = http_on_complete,
};

/* Raises http_parser's own header size limit above ours. That limit is process-wide, and also counts separators and
 * line endings. */
static void http_raise_parser_limit(void)
{
    http_parser_set_max_header_size(HTTP_HEAD_MAX + 8 * HTTP_FIELDS_MAX);
}

void http_parse_begin(struct http_session *s)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, http_raise_parser_limit);
    http_parser_init(&s->parser, HTTP_REQUEST);
    s->line_ends = (struct http_line_ends){.last = '\n'};
    s->value_last = true;
    s->complete = false;
    s->reject_with = 0;
}

int http_parse(struct http_session *s, const char *bytes, size_t n, size_t *used)
{
    assert(s->x && s->x->stage == HTTP_READING);
    s->line_ends.cursor = bytes;
    *used = http_parser_execute(&s->parser, &http_settings, bytes, n);
    if (s->reject_with) return s->reject_with;
    enum http_errno problem = HTTP_PARSER_ERRNO(&s->parser);
    if (problem == HPE_HEADER_OVERFLOW) return 431;
    if (problem != HPE_OK && problem != HPE_PAUSED) return 400;
    if (!http_line_ends_skip(&s->line_ends, bytes + *used)) return 400;
    return s->complete;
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
    (void)http_parse_target(x);
}
