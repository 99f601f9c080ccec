#include "client/past/log_from_server.h"

#include "client/session.h"
#include "net/http_client/http_client.h"

#include <stdio.h>

static bool has_printed;

static void print_stream(const void *bytes, size_t n)
{
    has_printed = true;
    fwrite(bytes, 1, n, stdout);
    fflush(stdout);
}

static void put_param(struct buf *target, const char *name, const char *value)
{
    if (!value) return;
    buf_printf(target, "&%s=", name);
    http_put_escaped(str_of(value), "", target);
}

int log_from_server(const struct log_server_query *q, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    buf_printf(&target, "/logship/log?output=%s", q->json ? "json" : "text");
    put_param(&target, "since", q->since);
    put_param(&target, "until", q->until);
    put_param(&target, "kind", q->kind);
    put_param(&target, "name", q->name);
    put_param(&target, "namespace", q->ns);
    put_param(&target, "request", q->request);
    if (q->follow) put_param(&target, "follow", "true");
    if (q->lost) put_param(&target, "lost", "true");
    struct session *s;
    session_answer_auto struct session_answer answer = {0};
    const struct session_call call = {.method = "GET", .path = target.data, .stream = print_stream};
    int rc = session_open(&q->access, "logship-log", &s, err);
    if (rc) return rc;
    rc = session_request(s, &call, &answer, err);
    if (!rc && answer.status != 200)
        rc = session_refusal(s, &answer,
                             SEPARATE_PERMISSION_HINT("Reading the log", "read-log",
                                                      "--verb=get --non-resource-url=/logship/log"),
                             err);
    session_close(s);
    if (!rc && !has_printed) fputs("No events found.\n", stderr);
    return rc;
}
