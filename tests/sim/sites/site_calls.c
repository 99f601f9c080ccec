/* The calls between sites (struct site_net). Requests and responses may be lost or late, a request may arrive twice,
 * and an entry in a response may be falsified. */
#include "sites/site_sim.h"

#include "raft/wire/compressed_frame.h"

struct sim_call {
    struct master_process *from;
    void (*done)(void *arg, const struct error *err, struct str response);
    void *arg;
    bool is_done;
};

/* One copy of a call's request, and later its response. */
struct call_copy {
    struct site_request request;
    struct sim_call *call;
    struct master_process *to;
};

static void call_finish(struct sim_call *call, const struct error *err, struct str response)
{
    if (call->is_done) return;
    call->is_done = true;
    sim_mix(call->from->m->sim, "response", response.p, response.n);
    call->done(call->arg, err, response);
    process_wake(call->from);
}

static void call_times_out(void *arg)
{
    struct error err = {0};
    error_set(&err, E_TIMEOUT, "it does not answer");
    call_finish(arg, &err, STR(""));
}

static void call_is_refused(void *arg)
{
    struct error err = {0};
    error_set(&err, E_CLOSED, "connection refused");
    call_finish(arg, &err, STR(""));
}

static bool message_is_lost(struct master_process *from, struct sim_master *to)
{
    struct sim *s = to->sim;
    return machines_are_cut(from->m, to) || (!s->faults_over && random_chance(s, s->profile.loss));
}

/* A few messages take seconds, so that they arrive after their call has timed out. */
static uint64_t message_delay_us(struct sim *s)
{
    bool is_late = !s->faults_over && random_chance(s, s->profile.loss / 2);
    return is_late ? random_between(s, 100 * MS, 5 * US) : network_delay_us(s);
}

static void copy_free(struct call_copy *c)
{
    buf_free(&c->request.request);
    buf_free(&c->request.response);
    mem_free(c);
}

static void response_arrives(void *arg)
{
    struct call_copy *c = arg;
    call_finish(c->call, &c->request.err, buf_str(&c->request.response));
    copy_free(c);
}

/* Changes the term of the last entry, which only the hash chain protects. A record is an array that starts with it. */
static void response_falsify(struct buf *response)
{
    struct site_message m;
    struct wire frame;
    struct mp last = {.type = MP_END};
    buf_auto struct buf bytes = BUF_INIT, falsified = BUF_INIT;
    if (site_message_read(buf_str(response), &m, NULL) || m.cargo != SITE_CARGO_RECORDS ||
        !m.bytes.n)
        return;
    if (frame_expand(m.bytes, &bytes, NULL)) buf_append(&bytes, m.bytes.p, m.bytes.n);
    if (wire_read(buf_str(&bytes), &frame, NULL)) return;
    for (struct mp_iter it = mp_items(frame.log.records); mp_iter_next(&it);) last = it.value;
    struct str term = mp_at(last, 0).raw;
    unsigned char *low = (unsigned char *)bytes.data + (term.p - bytes.data) + term.n - 1;
    if (*low % 128 == 127) return;
    ++*low;
    m.is_compressed = frame_compress(&bytes);
    m.bytes = buf_str(&bytes);
    site_message_write(&m, &falsified);
    buf_clear(response);
    buf_append(response, falsified.data, falsified.len);
    sim_log(sim_current, "an entry from %s is falsified", m.report.at.api);
}

static void request_is_answered(struct site_request *r)
{
    struct call_copy *c = container_of(r, struct call_copy, request);
    struct sim *s = c->to->m->sim;
    if (c->to->m->medium->frozen || message_is_lost(c->call->from, c->to->m)) {
        copy_free(c);
        return;
    }
    if (!s->faults_over && random_chance(s, s->sites->falsified)) response_falsify(&r->response);
    sim_after(s, c->call->from, message_delay_us(s), response_arrives, c);
}

static void request_arrives(void *arg)
{
    struct call_copy *c = arg;
    process_wake(c->to);
    sites_serve(c->to->core.sites, &c->request);
}

static void request_send(struct sim_call *call, struct master_process *to, struct str request)
{
    struct call_copy *c = mem_new(struct call_copy);
    *c = (struct call_copy){.request.done = request_is_answered, .call = call, .to = to};
    buf_append(&c->request.request, request.p, request.n);
    sim_after(to->m->sim, to, message_delay_us(to->m->sim), request_arrives, c);
}

static void call_begin(struct site_net *net, const char *address, struct str request,
                       unsigned timeout_ms,
                       void (*done)(void *arg, const struct error *err, struct str response),
                       void *arg)
{
    struct master_process *from = container_of(net, struct site_process, net)->proc;
    struct sim *s = from->m->sim;
    struct sim_call *call = mem_new(struct sim_call);
    struct sim_master *to = NULL;
    *call = (struct sim_call){from, done, arg, false};
    sim_after(s, from, (uint64_t)timeout_ms * MS, call_times_out, call);
    for (unsigned i = 0; i < s->master_count; i++)
        if (strcmp(s->sites->machines[i].api, address) == 0) to = &s->masters[i];
    if (!to || from->m->medium->frozen || message_is_lost(from, to)) return;
    if (!to->process) {
        sim_after(s, from, network_delay_us(s), call_is_refused, call);
        return;
    }
    request_send(call, to->process, request);
    if (!s->faults_over && random_chance(s, s->profile.repeat))
        request_send(call, to->process, request);
}

void site_calls_init(struct master_process *proc)
{
    proc->site->net.call = call_begin;
}
