/* HTTP calls of the simulated clients, and their answers. */
#include "clients/api_client.h"

#include "checks/admission.h"
#include "proto/codec/json.h"

struct exchange {
    struct sim *sim;
    void (*then)(void *arg, const struct api_answer *a);
    void *arg;
    char *user; /* NULL: the call acts as nobody else */
    int http;
    struct buf body;
};

static void exchange_status(struct http_call *c, int status, struct str type)
{
    (void)type;
    struct exchange *e = http_call_data(c);
    e->http = status;
}

static void exchange_body(struct http_call *c, const void *bytes, size_t n)
{
    struct exchange *e = http_call_data(c);
    buf_append(&e->body, bytes, n);
}

static void exchange_done(struct http_call *c, const struct error *err)
{
    struct exchange *e = http_call_data(c);
    struct api_answer a = {.http = err->code ? 0 : e->http, .bytes = e->body.len};
    buf_auto struct buf doc = BUF_INIT;
    struct error bad = {0};
    if (a.http && json_parse(e->body.data, e->body.len, &doc, &bad))
        sim_fail(e->sim, "an answer (%d) is not JSON: %s: %.*s", a.http, bad.text,
                 (int)(e->body.len < 300 ? e->body.len : 300), e->body.data);
    if (a.http) {
        a.doc = mp_read(doc.data, doc.len);
        e->sim->api_clients->answers++;
        sim_mix(e->sim, "answer", e->body.data, e->body.len);
    }
    if (e->user) call_answered(e->sim, e->user, a.doc);
    e->then(e->arg, &a);
    mem_free(e->user);
    buf_free(&e->body);
    mem_free(e);
}

void api_clients_wake(struct sim *s)
{
    vloop_wake(&s->api_clients->loop);
}

void api_client_init(struct api_client *client, struct sim *s, const char *name)
{
    *client = (struct api_client){.sim = s, .patience_ms = 25000};
    snprintf(client->name, sizeof client->name, "%s", name);
    s->api_clients->most_clients++;
}

void api_client_reconnect(struct api_client *client)
{
    struct sim *s = client->sim;
    if (client->http) http_client_close(client->http);
    client->at = (unsigned)random_below(s, s->master_count);
    mem_auto char *address = mem_printf("10.0.0.%u:%d", client->at + 1, VNET_PORT);
    client->http = http_client_new(&s->api_clients->loop.uv, address, NULL);
    api_clients_wake(s);
}

void api_client_call(struct api_client *client, const char *method, const char *target,
                     const char *type, const char *body,
                     void (*then)(void *arg, const struct api_answer *a), void *arg)
{
    static const struct http_call_events events = {exchange_status, exchange_body, exchange_done};
    struct exchange *e = mem_new(struct exchange);
    *e = (struct exchange){.sim = client->sim, .then = then, .arg = arg};
    if (!client->http) api_client_reconnect(client);
    buf_auto struct buf headers = BUF_INIT;
    if (type) buf_printf(&headers, "Content-Type: %s\r\n", type);
    if (client->sim->admission && strcmp(method, "GET") != 0) {
        e->user = call_begin(client->sim, method, target);
        buf_printf(&headers, "Impersonate-User: %s\r\nImpersonate-Group: system:masters\r\n",
                   e->user);
    }
    client->sim->api_clients->calls++;
    http_call(client->http, method, target, headers.data, body, body ? strlen(body) : 0,
              client->patience_ms, &events, e);
    api_clients_wake(client->sim);
}

void api_client_request(struct api_client *client,
                        void (*then)(void *arg, const struct api_answer *a), void *arg,
                        const char *method, const char *type, const char *body, const char *format,
                        ...)
{
    buf_auto struct buf target = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&target, format, args);
    va_end(args);
    sim_log(client->sim, "%s %s %s at m%u", client->name, method, target.data, client->at + 1);
    api_client_call(client, method, target.data, type, body, then, arg);
}

struct http_call *api_client_stream(struct api_client *client, const char *target,
                                    const struct http_call_events *events, void *arg)
{
    if (!client->http) api_client_reconnect(client);
    client->sim->api_clients->calls++;
    struct http_call *c =
        http_call(client->http, "GET", target, NULL, NULL, 0, client->patience_ms, events, arg);
    api_clients_wake(client->sim);
    return c;
}

uint64_t answer_revision(struct mp object)
{
    uint64_t revision = 0;
    str_to_u64(mp_str(mp_path(object, "metadata.resourceVersion")), &revision);
    return revision;
}

void api_clients_start(struct sim *s)
{
    s->api_clients = mem_new(struct api_clients);
    vloop_init(&s->api_clients->loop, s, NULL, 200);
    config_map_clients_start(s);
    list_clients_start(s);
    watch_clients_start(s);
    if (s->admission) {
        admission_client_start(s);
        ownership_clients_start(s);
        custom_clients_start(s);
    }
    if (s->workloads) {
        workload_clients_start(s);
        return;
    }
    ownership_clients_start(s);
    job_client_start(s);
    quota_clients_start(s);
    custom_clients_start(s);
    webhook_clients_start(s);
}

void api_clients_log_summary(struct sim *s)
{
    const struct api_clients *all = s->api_clients;
    if (!all) return;
    sim_log(s,
            "the API: %llu calls, %llu answers, %llu connections, %llu resets; %llu lists in %llu "
            "pages, %llu events and %llu bookmarks of watches, %llu expired",
            (unsigned long long)all->calls, (unsigned long long)all->answers,
            (unsigned long long)s->vnet->connections, (unsigned long long)s->vnet->resets,
            (unsigned long long)all->lists_checked, (unsigned long long)all->pages,
            (unsigned long long)all->watch_events, (unsigned long long)all->bookmarks,
            (unsigned long long)all->expired);
}

const char *api_clients_busy(struct sim *s)
{
    const char *why = s->workloads ? workload_clients_busy(s) : NULL;
    if (s->workloads && !s->admission) return why;
    if (!why && s->admission) why = admission_client_unfinished(s);
    if (!why) why = ownership_clients_busy(s);
    if (!why) why = quota_clients_busy(s);
    if (!why) why = custom_clients_busy(s);
    return why;
}

const char *api_clients_unfinished(struct sim *s)
{
    if (!s->api_clients) return NULL;
    const char *why = api_clients_busy(s);
    return why ? why : watch_clients_behind(s);
}
