/* Connects llhttp to the parser's interface. */
#include "net/http1/http1_internal.h"

#ifdef LOGSHIP_LLHTTP
#include <assert.h>
#include <llhttp.h>

static_assert(sizeof(llhttp_t) <= sizeof((struct http1_parser *)0)->library,
              "enlarge http1_parser.library");

static int library_on_piece(llhttp_t *l, enum http1_part part, const char *at, size_t n)
{
    return http1_on_piece(l->data, l->status_code, part, (struct str){at, n}) ? 0 : -1;
}

static int library_on_target(llhttp_t *l, const char *at, size_t n)
{
    return library_on_piece(l, HTTP1_TARGET, at, n);
}

static int library_on_name(llhttp_t *l, const char *at, size_t n)
{
    return library_on_piece(l, HTTP1_NAME, at, n);
}

static int library_on_value(llhttp_t *l, const char *at, size_t n)
{
    return library_on_piece(l, HTTP1_VALUE, at, n);
}

static int library_on_body(llhttp_t *l, const char *at, size_t n)
{
    return library_on_piece(l, HTTP1_BODY, at, n);
}

static int library_on_head(llhttp_t *l)
{
    struct http1_head head = {.status = l->status_code,
                              .major = l->http_major,
                              .minor = l->http_minor,
                              .keep_alive = llhttp_should_keep_alive(l),
                              .upgrade = l->upgrade};
    if (l->type == HTTP_REQUEST) head.method = http1_method(str_of(llhttp_method_name(l->method)));
    return http1_on_head(l->data, &head, l->flags & F_CHUNKED);
}

static int library_on_end(llhttp_t *l)
{
    return http1_on_end(l->data, llhttp_should_keep_alive(l)) ? HPE_PAUSED : 0;
}

void http1_library_begin(struct http1_parser *p)
{
    static const llhttp_settings_t settings = {.on_url = library_on_target,
                                               .on_header_field = library_on_name,
                                               .on_header_value = library_on_value,
                                               .on_headers_complete = library_on_head,
                                               .on_body = library_on_body,
                                               .on_message_complete = library_on_end};
    llhttp_t *l = (llhttp_t *)p->library;
    llhttp_init(l, p->kind == HTTP1_REQUEST ? HTTP_REQUEST : HTTP_RESPONSE, &settings);
    l->data = p;
    llhttp_set_lenient_version(l, 1); /* The server rejects other versions itself, with 505. */
    if (p->kind == HTTP1_REQUEST) return;
    llhttp_set_lenient_headers(l, 1);
    llhttp_set_lenient_optional_cr_before_lf(l, 1);
    llhttp_set_lenient_spaces_after_chunk_size(l, 1);
    /* The final response follows an interim one even if that does not keep the connection alive. */
    llhttp_set_lenient_keep_alive(l, 1);
}

bool http1_library_parse(struct http1_parser *p, const char *bytes, size_t n, size_t *used)
{
    llhttp_t *l = (llhttp_t *)p->library;
    llhttp_errno_t error = n ? llhttp_execute(l, bytes, n) : llhttp_finish(l);
    *used = n && error == HPE_PAUSED ? (size_t)(llhttp_get_error_pos(l) - bytes) : n;
    return error == HPE_OK || error == HPE_PAUSED;
}

#endif
