#include "net/http_server/http_tunnel.h"

#include "net/http_server/http_server_internal.h"

void http_server_accept_tunnel(struct http_server *s, struct conn *tunnel)
{
    if (!s->listener) {
        conn_discard(tunnel);
        return;
    }
    int fd = conn_join_pair(tunnel, NULL);
    if (fd >= 0) conn_listener_accept_socket(s->listener, fd, conn_address(tunnel));
}

void http_raw_set_tunneled(struct http_raw *r)
{
    conn_set_tunneled(r->session->conn);
}
