/* Connects an HTTP client that requests an upgrade to a TCP port that does not speak HTTP. */
#include "net/http_forward/http_forward_internal.h"

#include "base/mem.h"
#include "net/http_server/http_tunnel.h"

enum { BYTES_CONNECT_MS = 10 * 1000 };

static void bytes_on_open(struct conn *c)
{
    struct http_forward *f = conn_owner(c);
    struct str to;
    http_wants_upgrade(f->x, &to);
    mem_auto char *lines = mem_printf("Upgrade: %.*s\r\n", STR_ARGS(to));
    f->status = 101;
    http_join(f, c, str_of(lines), STR(""));
    if (!f->options.is_tunnel) return;
    conn_set_tunneled(c);
    http_raw_set_tunneled(f->raw);
}

static void bytes_on_closed(struct conn *c, const struct error *reason)
{
    struct http_forward *f = conn_owner(c);
    f->server = NULL;
    if (f->x) http_forward_refuse(f, reason);
    http_forward_check_end(f);
}

/* Called when the exchange ends, because the client has received its response or has disconnected. */
static void bytes_on_client_end(struct http_exchange *x, void *data)
{
    (void)x;
    struct http_forward *f = data;
    f->x = NULL;
    if (f->server && f->status != 101) conn_abort(f->server, E_CLOSED, "the client disconnected");
    http_forward_check_end(f);
}

void http_forward_bytes(struct http_exchange *x, const struct http_forward_options *options)
{
    static const struct conn_events events = {.open = bytes_on_open, .closed = bytes_on_closed};
    struct http_forward *f = mem_new(struct http_forward);
    struct conn_target target = {.address = options->address,
                                 .handshake_ms =
                                     options->connect_ms ? options->connect_ms : BYTES_CONNECT_MS};
    f->options = *options;
    f->x = x;
    http_set_data(x, f, bytes_on_client_end);
    http_watch_client(x, options->idle_ms);
    f->server = conn_connect(options->loop, &target, &events, f);
}
