/* Passes the body of an upload to its handler while it arrives. */
#include "net/http_server/http2.h"

#include <assert.h>

int http_upload_begin(struct http_exchange *x)
{
    const struct http_server_options *o = &x->session->server->options;
    /* A connection cannot change its protocol in the middle of a body. */
    if (!x->is_upload && o->takes_upload && !http_header(x, "Upgrade").p)
        x->is_upload = o->takes_upload(o->ctx, x);
    return x->is_upload ? 0 : 413;
}

bool http_upload_is_arriving(const struct http_exchange *x)
{
    return x->is_upload && !x->upload_complete;
}

void http_upload_notify(struct http_exchange *x)
{
    if (x->upload_readable) x->upload_readable(x);
}

bool http_is_upload(const struct http_exchange *x)
{
    return x->is_upload;
}

void http_upload_on_readable(struct http_exchange *x, void (*readable)(struct http_exchange *x))
{
    x->upload_readable = readable;
}

bool http_upload_take(struct http_exchange *x, struct buf *out)
{
    assert(x->is_upload);
    buf_free(out);
    *out = x->body;
    x->body = BUF_INIT;
    if (x->stream)
        http2_upload_resume(x->stream);
    else if (!x->upload_complete)
        conn_pause(x->session->conn, false);
    return x->upload_complete;
}
