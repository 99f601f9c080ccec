/* Parses HTTP/1.1 responses and delivers them to the callbacks of their call. */
#include "net/http_client/http_client_internal.h"

#include <strings.h>

static struct http_response *response_of(struct http1_parser *p)
{
    return container_of(p, struct http_response, parser);
}

static void response_end_line(struct http_response *r)
{
    if (r->in_value) buf_puts(&r->head, "\r\n");
    r->in_value = false;
}

static bool response_on_name(struct http1_parser *p, struct str piece)
{
    struct http_response *r = response_of(p);
    response_end_line(r);
    buf_append(&r->head, piece.p, piece.n);
    return true;
}

static bool response_on_value(struct http1_parser *p, struct str piece)
{
    struct http_response *r = response_of(p);
    if (!r->in_value) buf_puts(&r->head, ": ");
    r->in_value = true;
    buf_append(&r->head, piece.p, piece.n);
    return true;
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

static bool response_on_head(struct http1_parser *p)
{
    struct http_response *r = response_of(p);
    response_end_line(r);
    struct http_call *call = r->call;
    call->response_begun = true;
    struct str type = http_headers_find(http_call_headers(call), "Content-Type");
    if (!type.p) type = STR("");
    if (call->events.status) call->events.status(call, p->head.status, type);
    return r->call == call; /* The callback may have canceled the call. */
}

static bool response_on_body(struct http1_parser *p, struct str piece)
{
    struct http_response *r = response_of(p);
    struct http_call *call = r->call;
    if (call->events.body) call->events.body(call, piece.p, piece.n);
    return r->call == call;
}

void http_response_begin(struct http_response *r, struct http_call *call)
{
    static const struct http1_events events = {.name = response_on_name,
                                               .value = response_on_value,
                                               .head = response_on_head,
                                               .body = response_on_body};
    *r = (struct http_response){.call = call, .head = r->head};
    buf_clear(&r->head);
    http1_begin(&r->parser, call->is_head ? HTTP1_HEAD_RESPONSE : HTTP1_RESPONSE, &events);
}

bool http_response_parse(struct http_response *r, const char *bytes, size_t n, size_t *used)
{
    const struct http_call *call = r->call;
    enum http1_result result = http1_parse(&r->parser, bytes, n, used);
    /* A callback may have canceled the call and started the next one, whose parser must not stay stopped. */
    if (r->call && r->call != call) http_response_begin(r, r->call);
    r->complete = result == HTTP1_COMPLETE;
    return r->complete || result == HTTP1_INCOMPLETE;
}
