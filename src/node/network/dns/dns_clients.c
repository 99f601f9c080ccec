#include "node/network/dns/dns_clients.h"

#include "base/list.h"
#include "base/mem.h"
#include "node/network/dns/dns_message.h"

#include <unistd.h>
#include <uv.h>

enum { STREAMS_MAX = 1000, IDLE_MS = 10 * 1000, LENGTH_BYTES = 2 };
/* While unsent responses use more memory than this, a client that does not read its own is disconnected. */
enum { UNSENT_MAX = 16 * 1024 * 1024 };

struct dns_socket {
    struct dns_clients *clients;
    uv_udp_t udp;
    uv_tcp_t tcp;
    unsigned open; /* The number of libuv handles that are not closed yet. */
};

struct dns_clients {
    struct uv_loop_s *loop;
    struct dns_socket sockets[2];
    struct list streams;
    unsigned stream_count;
    size_t unsent; /* The sum of `unsent` over the open streams. */
    dns_clients_query_fn *ask;
    void *arg;
    bool closing;
    char packet[DNS_MESSAGE_MAX];
};

struct dns_stream {
    struct list link;
    struct dns_clients *clients; /* This is NULL once the stream has been closed. */
    uv_tcp_t tcp;
    uv_timer_t idle;
    unsigned refs; /* One reference for each open handle and each pending response. */
    size_t unsent; /* The memory of the responses that are being written. */
    bool closed;
    struct buf in;
};

/* --- UDP --- */

static void socket_alloc(uv_handle_t *handle, size_t wanted, uv_buf_t *buf)
{
    struct dns_socket *s = handle->data;
    (void)wanted;
    *buf = uv_buf_init(s->clients->packet, sizeof s->clients->packet);
}

static void socket_on_packet(uv_udp_t *udp, ssize_t n, const uv_buf_t *buf,
                             const struct sockaddr *from, unsigned flags)
{
    struct dns_socket *s = udp->data;
    (void)flags;
    if (n <= 0 || !from) return;
    struct dns_client client = {.socket = s};
    memcpy(&client.from, from,
           from->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6));
    s->clients->ask(s->clients->arg, &client, (struct str){buf->base, (size_t)n});
}

/* --- TCP --- */

static void stream_unref(struct dns_stream *s)
{
    if (--s->refs) return;
    buf_free(&s->in);
    mem_free(s);
}

static void stream_on_close(uv_handle_t *handle)
{
    stream_unref(handle->data);
}

static void stream_close(struct dns_stream *s)
{
    if (s->closed) return;
    s->closed = true;
    s->clients->stream_count--;
    s->clients->unsent -= s->unsent;
    s->clients = NULL;
    list_remove(&s->link);
    uv_close((uv_handle_t *)&s->tcp, stream_on_close);
    uv_close((uv_handle_t *)&s->idle, stream_on_close);
}

static void stream_on_idle(uv_timer_t *timer)
{
    stream_close(timer->data);
}

static void stream_alloc(uv_handle_t *handle, size_t wanted, uv_buf_t *buf)
{
    struct dns_stream *s = handle->data;
    enum { AT_ONCE = 4096 };
    (void)wanted;
    *buf = uv_buf_init(buf_reserve(&s->in, AT_ONCE), AT_ONCE);
}

static void stream_on_bytes(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct dns_stream *s = stream->data;
    (void)buf;
    if (n < 0) {
        stream_close(s);
        return;
    }
    s->in.len += (size_t)n;
    uv_timer_again(&s->idle);
    s->refs++;
    while (!s->closed && s->in.len >= LENGTH_BYTES) {
        struct str in = {s->in.data, s->in.len};
        size_t size = dns_u16(in, 0);
        if (size < DNS_HEADER) stream_close(s);
        if (s->closed || in.n < LENGTH_BYTES + size) break;
        struct dns_client client = {.stream = s};
        s->clients->ask(s->clients->arg, &client, (struct str){in.p + LENGTH_BYTES, size});
        buf_consume(&s->in, LENGTH_BYTES + size);
    }
    stream_unref(s);
}

static void socket_on_connection(uv_stream_t *server, int status)
{
    struct dns_socket *socket = server->data;
    struct dns_clients *c = socket->clients;
    if (status) return;
    struct dns_stream *s = mem_new(struct dns_stream);
    s->clients = c;
    s->refs = 2;
    uv_tcp_init(c->loop, &s->tcp);
    uv_timer_init(c->loop, &s->idle);
    s->tcp.data = s->idle.data = s;
    list_push(&c->streams, &s->link);
    c->stream_count++;
    if (uv_accept(server, (uv_stream_t *)&s->tcp) || c->stream_count > STREAMS_MAX ||
        uv_read_start((uv_stream_t *)&s->tcp, stream_alloc, stream_on_bytes)) {
        stream_close(s);
        return;
    }
    uv_timer_start(&s->idle, stream_on_idle, IDLE_MS, IDLE_MS);
}

/* --- answers --- */

void dns_client_keep(struct dns_client *client)
{
    if (client->stream) client->stream->refs++;
}

void dns_client_done(struct dns_client *client)
{
    if (client->stream) stream_unref(client->stream);
}

struct stream_write {
    uv_write_t write;
    struct dns_stream *stream;
    struct buf bytes;
};

static size_t write_cost(const struct stream_write *w)
{
    return sizeof *w + w->bytes.cap;
}

static void stream_on_written(uv_write_t *write, int status)
{
    struct stream_write *w = container_of(write, struct stream_write, write);
    w->stream->unsent -= write_cost(w);
    if (!w->stream->closed) w->stream->clients->unsent -= write_cost(w);
    if (status) stream_close(w->stream);
    stream_unref(w->stream);
    buf_free(&w->bytes);
    mem_free(w);
}

static void stream_send(struct dns_stream *s, struct str message)
{
    if (s->closed) return;
    if (s->clients->unsent > UNSENT_MAX && uv_stream_get_write_queue_size((uv_stream_t *)&s->tcp)) {
        stream_close(s);
        return;
    }
    struct stream_write *w = mem_new(struct stream_write);
    w->stream = s;
    s->refs++;
    buf_putc(&w->bytes, (char)(message.n >> 8));
    buf_putc(&w->bytes, (char)message.n);
    buf_append(&w->bytes, message.p, message.n);
    s->unsent += write_cost(w);
    s->clients->unsent += write_cost(w);
    uv_buf_t buf = uv_buf_init(w->bytes.data, (unsigned)w->bytes.len);
    int rc = uv_write(&w->write, (uv_stream_t *)&s->tcp, &buf, 1, stream_on_written);
    if (rc) stream_on_written(&w->write, rc);
}

void dns_client_send(struct dns_client *client, struct str message)
{
    if (client->stream) {
        stream_send(client->stream, message);
        return;
    }
    uv_buf_t buf = uv_buf_init((char *)message.p, (unsigned)message.n);
    if (!client->socket->clients->closing)
        uv_udp_try_send(&client->socket->udp, &buf, 1, (const struct sockaddr *)&client->from);
}

/* --- opening --- */

static void clients_free_if_over(struct dns_clients *c)
{
    if (c->closing && !c->sockets[0].open && !c->sockets[1].open) mem_free(c);
}

static void socket_on_close(uv_handle_t *handle)
{
    struct dns_socket *s = handle->data;
    s->open--;
    clients_free_if_over(s->clients);
}

static int socket_open(struct dns_clients *c, struct dns_socket *s, struct dns_socket_pair fds)
{
    s->clients = c;
    uv_udp_init(c->loop, &s->udp);
    uv_tcp_init(c->loop, &s->tcp);
    s->open = 2;
    s->udp.data = s->tcp.data = s;
    int udp_rc = uv_udp_open(&s->udp, fds.udp), tcp_rc = uv_tcp_open(&s->tcp, fds.tcp);
    if (udp_rc) close(fds.udp);
    if (tcp_rc) close(fds.tcp);
    int rc = udp_rc ? udp_rc : tcp_rc;
    if (!rc) rc = uv_udp_recv_start(&s->udp, socket_alloc, socket_on_packet);
    return rc ? rc : uv_listen((uv_stream_t *)&s->tcp, DNS_BACKLOG, socket_on_connection);
}

int dns_clients_open(struct dns_clients **out, struct uv_loop_s *loop,
                     const struct dns_sockets *sockets, dns_clients_query_fn *ask, void *arg,
                     struct error *err)
{
    struct dns_clients *c = mem_new(struct dns_clients);
    int rc = 0;
    c->loop = loop;
    c->ask = ask;
    c->arg = arg;
    list_init(&c->streams);
    for (unsigned i = 0; i < sockets->count; i++) {
        int status = socket_open(c, &c->sockets[i], sockets->pairs[i]);
        if (status) rc = error_set(err, E_IO, "cannot serve a socket: %s", uv_strerror(status));
    }
    if (rc)
        dns_clients_close(c);
    else
        *out = c;
    return rc;
}

void dns_clients_close(struct dns_clients *c)
{
    c->closing = true;
    list_each_safe(it, &c->streams) stream_close(container_of(it, struct dns_stream, link));
    for (int i = 0; i < 2; i++) {
        if (!c->sockets[i].open) continue;
        uv_close((uv_handle_t *)&c->sockets[i].udp, socket_on_close);
        uv_close((uv_handle_t *)&c->sockets[i].tcp, socket_on_close);
    }
    clients_free_if_over(c);
}
