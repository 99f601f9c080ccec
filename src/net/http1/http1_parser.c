/* The rules of parsing that do not depend on the library. */
#include "net/http1/http1_internal.h"

/* The libraries know different methods, and these are the ones that both know. The common ones come first. */
static const char *const methods[] = {
    "GET",         "POST",       "PUT",        "PATCH", "DELETE",   "HEAD",   "OPTIONS",
    "CONNECT",     "TRACE",      "COPY",       "LOCK",  "MKCOL",    "MOVE",   "PROPFIND",
    "PROPPATCH",   "SEARCH",     "UNLOCK",     "BIND",  "REBIND",   "UNBIND", "ACL",
    "REPORT",      "MKACTIVITY", "CHECKOUT",   "MERGE", "M-SEARCH", "NOTIFY", "SUBSCRIBE",
    "UNSUBSCRIBE", "PURGE",      "MKCALENDAR", "LINK",  "UNLINK",   "SOURCE"};

const char *http1_method(struct str text)
{
    for (size_t i = 0; i < COUNT_OF(methods); i++)
        if (str_is(text, methods[i])) return methods[i];
    return NULL;
}

static bool http1_fail(struct http1_parser *p, enum http1_result result)
{
    p->result = result;
    return false;
}

static bool http1_is_interim(unsigned status)
{
    return status >= 100 && status < 200 && status != 101;
}

/* llhttp has no limit of its own, and would skip empty lines, chunk extensions or trailers forever. */
static bool http1_count_overhead(struct http1_parser *p, const char *to)
{
    p->overhead += (size_t)(to - p->uncounted);
    p->uncounted = to;
    size_t most =
        p->kind == HTTP1_REQUEST ? HTTP1_REQUEST_OVERHEAD_MAX : HTTP1_RESPONSE_OVERHEAD_MAX;
    return p->overhead <= most || http1_fail(p, HTTP1_TOO_LARGE);
}

static bool http1_is_token(struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        if (c <= ' ' || c >= 127 || strchr("\"(),/:;<=>?@[\\]{}", c)) return false;
    }
    return true;
}

static bool http1_has_control(struct str text)
{
    for (size_t i = 0; i < text.n; i++)
        if (((unsigned char)text.p[i] < ' ' && text.p[i] != '\t') || text.p[i] == 127) return true;
    return false;
}

static bool http1_is_well_formed(struct http1_parser *p, enum http1_part part, struct str piece)
{
    if (part == HTTP1_VALUE && http1_has_control(piece)) return false;
    if (p->kind != HTTP1_REQUEST) return true;
    if (part == HTTP1_NAME && !http1_is_token(piece)) return false;
    return http1_line_ends_content(&p->line_ends, part, piece);
}

static bool http1_deliver(struct http1_parser *p, enum http1_part part, struct str piece)
{
    switch (part) {
    case HTTP1_TARGET:
        return p->events->target(p, piece);
    case HTTP1_NAME:
        return p->has_head || p->events->name(p, piece);
    case HTTP1_VALUE:
        return p->has_head || p->events->value(p, piece);
    default:
        return p->events->body(p, piece);
    }
}

/* Both libraries report an empty piece when the input ends right before a separator. It matters only as a value. */
bool http1_on_piece(struct http1_parser *p, unsigned status, enum http1_part part, struct str piece)
{
    if (!piece.n && (part != HTTP1_VALUE || !p->name_lacks_value)) return true;
    if (piece.n && !http1_is_well_formed(p, part, piece)) return http1_fail(p, HTTP1_MALFORMED);
    p->name_lacks_value = part == HTTP1_NAME;
    if (part == HTTP1_BODY) {
        if (!http1_count_overhead(p, piece.p)) return false;
        p->overhead = 0;
        p->uncounted = piece.p + piece.n;
    }
    if (http1_is_interim(status)) return true;
    return http1_deliver(p, part, piece) || http1_fail(p, HTTP1_STOPPED);
}

int http1_on_head(struct http1_parser *p, const struct http1_head *head, bool is_chunked)
{
    p->head = *head;
    if (p->kind == HTTP1_REQUEST && !head->method) {
        p->result = HTTP1_MALFORMED;
        return -1;
    }
    if (http1_is_interim(head->status)) return 1;
    p->has_head = true;
    p->line_ends.in_chunks = is_chunked;
    if (!p->events->head(p)) {
        p->result = HTTP1_STOPPED;
        return -1;
    }
    return p->kind == HTTP1_HEAD_RESPONSE || head->status == 101 || head->status == 204 ||
           head->status == 304;
}

bool http1_on_end(struct http1_parser *p, bool keep_alive)
{
    if (!p->has_head) return false;
    p->head.keep_alive = keep_alive;
    p->result = HTTP1_COMPLETE;
    return true;
}

void http1_begin(struct http1_parser *p, enum http1_kind kind, const struct http1_events *events)
{
    *p = (struct http1_parser){.kind = kind, .events = events, .line_ends.last = '\n'};
    http1_library_begin(p);
}

enum http1_result http1_parse(struct http1_parser *p, const char *bytes, size_t n, size_t *used)
{
    *used = 0;
    if (p->result != HTTP1_INCOMPLETE) return p->result;
    if (!n) bytes = "";
    p->line_ends.cursor = p->uncounted = bytes;
    bool accepted = http1_library_parse(p, bytes, n, used);
    if (!accepted && p->result == HTTP1_INCOMPLETE) p->result = HTTP1_MALFORMED;
    if (p->result != HTTP1_INCOMPLETE && p->result != HTTP1_COMPLETE) return p->result;
    if (p->kind == HTTP1_REQUEST && !http1_line_ends_skip(&p->line_ends, bytes + *used))
        p->result = HTTP1_MALFORMED;
    else
        http1_count_overhead(p, bytes + *used);
    return p->result;
}
