#include "api/aggregation/api_calls.h"

#include "base/mem.h"
#include "kube/aggregation/api_service.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

struct making {
    struct backend_call call;
    struct api_call *of;
    void (*done)(struct api_call *c);
};

static void read_answer(struct api_call *c, int status, const struct buf *text)
{
    buf_auto struct buf doc = BUF_INIT;
    c->status = status;
    if (text->len && !json_parse(text->data, text->len, &doc, NULL)) c->answer = doc_from_buf(&doc);
    if (status >= 200 && status < 300) return;
    struct str message = mp_str(doc_path(c->answer, "message"));
    if (message.n > 200) message.n = 200;
    while (message.n && !str_is_utf8(message)) message.n--;
    error_set(&c->err, E_INVALID, "bad status %d%s%.*s", status, message.n ? ": " : "",
              STR_ARGS(message));
}

static void making_done(struct backend_call *call, const struct error *err)
{
    struct making *m = container_of(call, struct making, call);
    if (err->code)
        m->of->err = *err;
    else
        read_answer(m->of, call->status, &call->answer);
    buf_free(&call->answer);
    m->done(m->of);
    mem_free(m);
}

void api_calls_make(struct backends *all, struct api_call *c, void (*done)(struct api_call *c))
{
    buf_auto struct buf target = BUF_INIT;
    struct error err = {0};
    char before = '?';
    http_put_escaped(str_of(c->path), "/", &target);
    for (int i = 0; i < API_CALL_PARAMS; i++) {
        if (!c->params[i].value.len) continue;
        buf_printf(&target, "%c%s=", before, c->params[i].name);
        http_put_escaped(buf_str(&c->params[i].value), "", &target);
        before = '&';
    }
    struct making *m = mem_new(struct making);
    *m = (struct making){.of = c,
                         .done = done,
                         .call = {.method = c->method,
                                  .target = target.data,
                                  .user = c->user,
                                  .groups = api_call_groups(c->user),
                                  .timeout_ms = c->timeout_ms,
                                  .done = making_done}};
    if (!api_service_path_is_plain(str_of(c->path)))
        error_set(&err, E_INVALID, "a name in the path is \".\" or \"..\"");
    if (err.code || backend_call(all, c->service, &m->call, &err)) making_done(&m->call, &err);
}
