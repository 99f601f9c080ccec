/* Parses a message and writes down all that the parser reports, so that runs can be compared. */
#pragma once

#include "base/buf.h"
#include "base/mem.h"
#include "net/http1/http1_parser.h"

struct transcript {
    struct http1_parser parser;
    struct buf *text;
    char part; /* The mark of the last piece. Consecutive pieces of one part share their mark. */
};

static inline bool transcript_add(struct http1_parser *p, char part, struct str piece)
{
    struct transcript *t = container_of(p, struct transcript, parser);
    if (t->part != part) buf_putc(t->text, part);
    t->part = part;
    buf_append(t->text, piece.p, piece.n);
    return true;
}

static inline bool transcript_target(struct http1_parser *p, struct str piece)
{
    return transcript_add(p, '>', piece);
}

static inline bool transcript_name(struct http1_parser *p, struct str piece)
{
    return transcript_add(p, '|', piece);
}

static inline bool transcript_value(struct http1_parser *p, struct str piece)
{
    return transcript_add(p, '=', piece);
}

static inline bool transcript_head(struct http1_parser *p)
{
    struct transcript *t = container_of(p, struct transcript, parser);
    if (p->head.method)
        buf_printf(t->text, "[%s]", p->head.method);
    else
        buf_printf(t->text, "[%u]", p->head.status);
    return true;
}

static inline bool transcript_body(struct http1_parser *p, struct str piece)
{
    return transcript_add(p, '#', piece);
}

/* Parses the input in pieces of this size, followed by the end of the stream. For a complete
 * message, the text ends with the connection's fate and the number of unused bytes. */
static inline enum http1_result transcript_write(enum http1_kind kind, struct str input,
                                                 size_t piece, struct buf *text)
{
    static const struct http1_events events = {.target = transcript_target,
                                               .name = transcript_name,
                                               .value = transcript_value,
                                               .head = transcript_head,
                                               .body = transcript_body};
    struct transcript t = {.text = text};
    http1_begin(&t.parser, kind, &events);
    size_t at = 0, n, used;
    do {
        n = input.n - at < piece ? input.n - at : piece;
        http1_parse(&t.parser, input.p + at, n, &used);
        at += used;
    } while (n && t.parser.result == HTTP1_INCOMPLETE);
    const struct http1_head *head = &t.parser.head;
    const char *fate = head->upgrade ? "upgrade" : head->keep_alive ? "keep" : "close";
    if (t.parser.result == HTTP1_COMPLETE) buf_printf(text, " %s %zu", fate, input.n - at);
    return t.parser.result;
}
