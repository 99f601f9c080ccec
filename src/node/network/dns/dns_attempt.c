#include "node/network/dns/dns_attempt.h"

#include "base/mem.h"
#include "node/host/interface.h"

#include <uv.h>

enum { ANSWER_MS = 2000, LENGTH_BYTES = 2 };

struct dns_attempt {
    union {
        uv_handle_t handle;
        uv_udp_t udp;
        uv_tcp_t tcp;
    } socket;
    uv_timer_t timer;
    uv_connect_t connect;
    uv_write_t write;
    uv_udp_send_t send;
    unsigned handles; /* The number of libuv handles that are not closed yet. */
    bool over_tcp, over;
    struct buf out, in; /* The query and the response. Over TCP, each starts with its length. */
    struct dns_question question;
    dns_attempt_done *done;
    void *arg;
};

static void attempt_on_close(uv_handle_t *handle)
{
    struct dns_attempt *a = handle->data;
    if (--a->handles) return;
    buf_free(&a->out);
    buf_free(&a->in);
    mem_free(a);
}

void dns_attempt_drop(struct dns_attempt *a)
{
    if (a->over) return;
    a->over = true;
    uv_close(&a->socket.handle, attempt_on_close);
    uv_close((uv_handle_t *)&a->timer, attempt_on_close);
}

static void attempt_end(struct dns_attempt *a, struct str answer)
{
    if (a->over) return;
    dns_attempt_done *done = a->done;
    void *arg = a->arg;
    /* `answer` stays valid, because the attempt is freed only after its handles are closed. */
    dns_attempt_drop(a);
    done(arg, answer);
}

static void attempt_fail(struct dns_attempt *a)
{
    attempt_end(a, (struct str){0});
}

static void attempt_on_timer(uv_timer_t *timer)
{
    attempt_fail(timer->data);
}

/* Returns whether the message is the response to our query, since anyone can send a packet to our port. An error
 * without a question section is accepted, because a server that does not understand a query may not echo it. */
static bool attempt_is_answered_by(const struct dns_attempt *a, struct str m)
{
    struct dns_name name;
    size_t at = DNS_HEADER;
    if (m.n < DNS_HEADER || dns_u16(m, 0) != a->question.id || !(m.p[2] & 0x80)) return false;
    if (!dns_u16(m, 4)) return (m.p[3] & 15) != DNS_OK;
    return dns_u16(m, 4) == 1 && dns_name_read(m, &at, &name) && at + 4 <= m.n &&
           dns_name_equal(&name, &a->question.name) && dns_u16(m, at) == a->question.type;
}

static void attempt_alloc(uv_handle_t *handle, size_t wanted, uv_buf_t *buf)
{
    struct dns_attempt *a = handle->data;
    (void)wanted;
    *buf = uv_buf_init(buf_reserve(&a->in, DNS_MESSAGE_MAX), DNS_MESSAGE_MAX);
}

/* --- UDP --- */

static void attempt_on_packet(uv_udp_t *udp, ssize_t n, const uv_buf_t *buf,
                              const struct sockaddr *from, unsigned flags)
{
    struct dns_attempt *a = udp->data;
    struct str m = {buf->base, n > 0 ? (size_t)n : 0};
    (void)flags;
    if (n < 0) {
        attempt_fail(a); /* For example, nothing is listening on that port. */
    } else if (from && attempt_is_answered_by(a, m)) {
        attempt_end(a, m);
    }
}

static void attempt_on_sent(uv_udp_send_t *send, int status)
{
    if (status && status != UV_ECANCELED) attempt_fail(send->data);
}

static int attempt_start_udp(struct dns_attempt *a, const struct sockaddr *to)
{
    uv_buf_t buf = uv_buf_init(a->out.data, (unsigned)a->out.len);
    int rc = uv_udp_connect(&a->socket.udp, to);
    if (!rc) rc = uv_udp_recv_start(&a->socket.udp, attempt_alloc, attempt_on_packet);
    return rc ? rc : uv_udp_send(&a->send, &a->socket.udp, &buf, 1, NULL, attempt_on_sent);
}

/* --- TCP --- */

static void attempt_on_bytes(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct dns_attempt *a = stream->data;
    (void)buf;
    if (n < 0) {
        attempt_fail(a);
        return;
    }
    a->in.len += (size_t)n;
    struct str in = {a->in.data, a->in.len};
    if (in.n < LENGTH_BYTES || in.n < LENGTH_BYTES + dns_u16(in, 0)) return;
    struct str m = {in.p + LENGTH_BYTES, dns_u16(in, 0)};
    attempt_end(a, attempt_is_answered_by(a, m) ? m : (struct str){0});
}

static void attempt_on_written(uv_write_t *write, int status)
{
    if (status && status != UV_ECANCELED) attempt_fail(write->data);
}

static void attempt_on_connect(uv_connect_t *connect, int status)
{
    struct dns_attempt *a = connect->data;
    uv_stream_t *stream = (uv_stream_t *)&a->socket.tcp;
    if (status == UV_ECANCELED || a->over) return;
    uv_buf_t buf = uv_buf_init(a->out.data, (unsigned)a->out.len);
    if (!status) status = uv_read_start(stream, attempt_alloc, attempt_on_bytes);
    if (!status) status = uv_write(&a->write, stream, &buf, 1, attempt_on_written);
    if (status) attempt_fail(a);
}

/* --- both --- */

/* Returns false if the message is not a query. */
static bool attempt_put_message(struct dns_attempt *a, struct str message, uint16_t id)
{
    if (a->over_tcp) {
        buf_putc(&a->out, (char)(message.n >> 8));
        buf_putc(&a->out, (char)message.n);
    }
    size_t from = a->out.len;
    buf_append(&a->out, message.p, message.n);
    a->out.data[from] = (char)(id >> 8);
    a->out.data[from + 1] = (char)id;
    return dns_question_read((struct str){a->out.data + from, message.n}, &a->question) >= 0;
}

struct dns_attempt *dns_attempt_start(struct uv_loop_s *loop, struct ip server, unsigned port,
                                      bool over_tcp, struct str message, uint16_t id,
                                      dns_attempt_done *done, void *arg)
{
    struct dns_attempt *a = mem_new(struct dns_attempt);
    struct sockaddr_storage to = ip_to_socket(server, (uint16_t)port);
    a->over_tcp = over_tcp;
    a->done = done;
    a->arg = arg;
    bool is_query = attempt_put_message(a, message, id);
    if (over_tcp)
        uv_tcp_init(loop, &a->socket.tcp);
    else
        uv_udp_init(loop, &a->socket.udp);
    uv_timer_init(loop, &a->timer);
    a->handles = 2;
    a->socket.handle.data = a->timer.data = a->connect.data = a->write.data = a->send.data = a;
    int rc = !is_query ? UV_EINVAL
             : over_tcp
                 ? uv_tcp_connect(&a->connect, &a->socket.tcp, (void *)&to, attempt_on_connect)
                 : attempt_start_udp(a, (void *)&to);
    uv_timer_start(&a->timer, attempt_on_timer, rc ? 0 : ANSWER_MS, 0);
    return a;
}
