/* Connects http_parser to the parser's interface. That library is no longer maintained, and is used only on systems
 * that do not package llhttp. */
#include "net/http1/http1_internal.h"

#ifndef LOGSHIP_LLHTTP
#include <assert.h>
#include <http_parser.h>
#include <pthread.h>

static_assert(sizeof(http_parser) <= sizeof((struct http1_parser *)0)->library,
              "enlarge http1_parser.library");

static int legacy_on_piece(http_parser *l, enum http1_part part, const char *at, size_t n)
{
    return http1_on_piece(l->data, l->status_code, part, (struct str){at, n}) ? 0 : -1;
}

static int legacy_on_target(http_parser *l, const char *at, size_t n)
{
    return legacy_on_piece(l, HTTP1_TARGET, at, n);
}

static int legacy_on_name(http_parser *l, const char *at, size_t n)
{
    return legacy_on_piece(l, HTTP1_NAME, at, n);
}

static int legacy_on_value(http_parser *l, const char *at, size_t n)
{
    return legacy_on_piece(l, HTTP1_VALUE, at, n);
}

static int legacy_on_body(http_parser *l, const char *at, size_t n)
{
    return legacy_on_piece(l, HTTP1_BODY, at, n);
}

static int legacy_on_head(http_parser *l)
{
    struct http1_head head = {.status = l->status_code,
                              .major = (unsigned char)l->http_major,
                              .minor = (unsigned char)l->http_minor,
                              .keep_alive = http_should_keep_alive(l),
                              .upgrade = l->upgrade};
    if (l->type == HTTP_REQUEST) head.method = http1_method(str_of(http_method_str(l->method)));
    return http1_on_head(l->data, &head, l->flags & F_CHUNKED);
}

static int legacy_on_end(http_parser *l)
{
    if (http1_on_end(l->data, http_should_keep_alive(l))) http_parser_pause(l, 1);
    return 0;
}

/* The library's own limit is process-wide. It is raised out of the way of the limits in http1_parser.h. */
static void legacy_raise_limit(void)
{
    http_parser_set_max_header_size(INT32_MAX);
}

void http1_library_begin(struct http1_parser *p)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, legacy_raise_limit);
    http_parser *l = (http_parser *)p->library;
    l->data = p;
    http_parser_init(l, p->kind == HTTP1_REQUEST ? HTTP_REQUEST : HTTP_RESPONSE);
}

bool http1_library_parse(struct http1_parser *p, const char *bytes, size_t n, size_t *used)
{
    static const http_parser_settings settings = {.on_url = legacy_on_target,
                                                  .on_header_field = legacy_on_name,
                                                  .on_header_value = legacy_on_value,
                                                  .on_headers_complete = legacy_on_head,
                                                  .on_body = legacy_on_body,
                                                  .on_message_complete = legacy_on_end};
    http_parser *l = (http_parser *)p->library;
    size_t consumed = http_parser_execute(l, &settings, bytes, n);
    *used = n ? consumed : 0;
    return HTTP_PARSER_ERRNO(l) == HPE_OK || HTTP_PARSER_ERRNO(l) == HPE_PAUSED;
}

#endif
