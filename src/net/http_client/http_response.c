/* Parses HTTP/1.1 responses and delivers them to the callbacks of their call. */
#include "net/http_client/http_client_internal.h"

#include <strings.h>

static struct http_response *response_of(http_parser *p)
{
    return container_of(p, struct http_response, parser);
}

/* Returns whether this is an interim response, such as 100 Continue, which is followed by the final response. */
static bool response_is_interim(const http_parser *p)
{
    return p->status_code < 200 && p->status_code != 101;
}

static int response_on_begin(http_parser *p)
{
    struct http_response *r = response_of(p);
    buf_clear(&r->head);
    r->in_value = false;
    return 0;
}

static void response_end_line(struct http_response *r)
{
    if (r->in_value) buf_puts(&r->head, "\r\n");
    r->in_value = false;
}

static int response_on_field(http_parser *p, const char *at, size_t n)
{
    struct http_response *r = response_of(p);
    if (p->flags & F_TRAILING) return 0;
    response_end_line(r);
    buf_append(&r->head, at, n);
    return 0;
}

static int response_on_value(http_parser *p, const char *at, size_t n)
{
    struct http_response *r = response_of(p);
    if (p->flags & F_TRAILING) return 0;
    if (!r->in_value) buf_puts(&r->head, ": ");
    r->in_value = true;
    buf_append(&r->head, at, n);
    return 0;
}

bool http_header_next(struct str *lines, struct str *name, struct str *value)
{
    struct str line;
    if (!lines->n || !str_split(lines, '\n', &line)) return false;
    if (line.n && line.p[line.n - 1] == '\r') line.n--;
    str_split(&line, ':', name);
    *value = line.p ? line : STR("");
    while (value->n && *value->p == ' ') value->p++, value->n--;
    return true;
}

struct str http_call_headers(const struct http_call *c)
{
    const struct buf *head = &c->client->response.head;
    return buf_str(head);
}

struct str http_headers_find(struct str lines, const char *wanted)
{
    struct str name, value;
    while (http_header_next(&lines, &name, &value))
        if (name.n == strlen(wanted) && strncasecmp(name.p, wanted, name.n) == 0) return value;
    return (struct str){0};
}

static int response_on_headers(http_parser *p)
{
    struct http_response *r = response_of(p);
    if (response_is_interim(p)) return 0;
    response_end_line(r);
    struct http_call *call = r->call;
    call->response_begun = true;
    struct str type = http_headers_find(http_call_headers(call), "Content-Type");
    if (!type.p) type = STR("");
    if (call->events.status) call->events.status(call, (int)p->status_code, type);
    if (!r->call) return -1; /* The callback has canceled the call. */
    return call->is_head ? 1 : 0;
}

static int response_on_body(http_parser *p, const char *at, size_t n)
{
    struct http_response *r = response_of(p);
    if (r->call->events.body) r->call->events.body(r->call, at, n);
    return r->call ? 0 : -1;
}

static int response_on_complete(http_parser *p)
{
    struct http_response *r = response_of(p);
    if (response_is_interim(p)) return 0;
    r->complete = true;
    http_parser_pause(p, 1);
    return 0;
}

static const http_parser_settings response_settings = {
    .on_message_begin = response_on_begin,
    .on_header_field = response_on_field,
    .on_header_value = response_on_value,
    .on_headers_complete = response_on_headers,
    .on_body = response_on_body,
    .on_message_complete = response_on_complete,
};

void http_response_begin(struct http_response *r, struct http_call *call)
{
    *r = (struct http_response){.call = call, .head = r->head};
    http_parser_init(&r->parser, HTTP_RESPONSE);
}

bool http_response_parse(struct http_response *r, const char *bytes, size_t n, size_t *used)
{
    *used = http_parser_execute(&r->parser, &response_settings, bytes, n);
    return r->complete || HTTP_PARSER_ERRNO(&r->parser) == HPE_OK;
}
