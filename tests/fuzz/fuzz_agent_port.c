/* Input: a visit (ports/visit.h) to the HTTPS server of a node agent, whose pods and masters are faked. The masters
 * accept one token and one certificate, and respond in a later turn. No stranger gets as far as the pods. */
#include "ports/machine.h"
#include "ports/visit.h"

#include "base/mem.h"
#include "node/server/server.h"

#define TOKEN "k4monitor1token6x"

enum { AGENT_PORT = 10250, UNREACHABLE_MS = 5000 };

static uv_loop_t *loop;

static const struct port agent_port = {.number = AGENT_PORT, .credentials = " token user master "};

static void refuse_stranger(void)
{
    if (visit_is_by_stranger()) machine_fail("a stranger was let in");
}

static void source_stream_url(void *ctx, const struct stream_request *request,
                              stream_url_then *then, void *arg)
{
    (void)ctx, (void)request;
    refuse_stranger();
    then(arg, "http://127.0.0.1:1/exec/token", NULL);
}

static int source_find_log(void *ctx, struct str ns, struct str pod, struct str container,
                           bool previous, struct log_run *run, struct error *err)
{
    (void)ctx, (void)ns, (void)pod, (void)container;
    refuse_stranger();
    if (previous) return error_set(err, E_NOTFOUND, "there is no previous run");
    *run = (struct log_run){.dir = mem_strdup(machine_path("."))};
    return 0;
}

static bool source_log_is_over(void *ctx, const struct log_run *run)
{
    (void)ctx, (void)run;
    return true;
}

static int source_pod_address(void *ctx, struct str ns, struct str pod, char ip[64],
                              struct error *err)
{
    (void)ctx, (void)ns, (void)pod, (void)ip;
    refuse_stranger();
    return error_set(err, E_INVALID, "the pod has no address");
}

static void source_put_pods(void *ctx, struct buf *json)
{
    (void)ctx;
    refuse_stranger();
    buf_puts(json, "\"" MARK_PRIVATE "\"");
}

static void source_make_page(void *ctx, enum stats_page page, page_then *then, void *arg)
{
    (void)ctx, (void)page;
    refuse_stranger();
    then(arg, STR("\"" MARK_PRIVATE "\""));
}

struct review {
    uv_timer_t timer;
    const struct access_question *question;
    access_then *then;
    void *arg;
};

static void review_free(uv_handle_t *timer)
{
    mem_free(timer);
}

static void review_answer(uv_timer_t *timer)
{
    struct review *r = container_of(timer, struct review, timer);
    struct str token = str_of(r->question->token), user = str_of(r->question->user);
    int refusal = str_is(token, "unreachable") ? 503 : user.n ? 403 : 401;
    r->then(r->arg, str_is(token, TOKEN) || str_is(user, "alice") ? 200 : refusal, "refused");
    uv_close((uv_handle_t *)timer, review_free);
}

static void source_review(void *ctx, const struct access_question *question, access_then *then,
                          void *arg)
{
    (void)ctx;
    struct review *r =
        mem_copy(&(struct review){.question = question, .then = then, .arg = arg}, sizeof *r);
    uv_timer_init(loop, &r->timer);
    uv_timer_start(&r->timer, review_answer,
                   str_is(str_of(question->token), "unreachable") ? UNREACHABLE_MS : 0, 0);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static struct node_server *server;
    visit_initialize(argc, argv);
    loop = machine_new_loop();
    const struct node_server_options options = {.loop = loop,
                                                .name = "n1",
                                                .address = "127.0.0.1",
                                                .dir = machine_path("."),
                                                .ca_file = machine_path("ca"),
                                                .port = AGENT_PORT,
                                                .source = {.stream_url = source_stream_url,
                                                           .find_log = source_find_log,
                                                           .log_is_over = source_log_is_over,
                                                           .pod_address = source_pod_address,
                                                           .put_pods = source_put_pods,
                                                           .put_running = source_put_pods,
                                                           .make_page = source_make_page,
                                                           .review = source_review}};
    machine_file("0.log", STR("2026-01-01T00:00:00.000000000Z stdout F " MARK_PRIVATE "\n"));
    machine_must(node_server_start(&server, &options, &machine_error));
    visit_define("token", STR(TOKEN));
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    visit_play(&agent_port, (struct str){(const char *)data, size});
    return 0;
}
