/* Input: a visit (ports/visit.h) to the server of `logship ui`, whose master is faked. No request of a stranger is
 * forwarded, and no visitor gets the user's token. */
#include "ports/machine.h"
#include "ports/visit.h"

#include "client/ui/ui_server.h"
#include "net/http_server/http_server.h"

enum { UI_PORT = 8001 };

static const struct port ui_port = {
    .number = UI_PORT, .lacks_tls = true, .credentials = " secret "};

static void master_handle(void *ctx, struct http_exchange *x)
{
    static const char body[] = "\"" MARK_PRIVATE "\"";
    (void)ctx;
    if (visit_is_by_stranger()) machine_fail("the request of a stranger was forwarded");
    if (!str_is(http_header(x, "Authorization"), "Bearer " MARK_SECRET))
        machine_fail("a request was forwarded without the user's token");
    if (str_is(http_path(x), "/abort"))
        http_abort(x);
    else
        http_reply(x, 200, "application/json", NULL, body, strlen(body));
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static struct http_server *master;
    static struct ui_server *server;
    static struct session *session;
    static struct access_options access = {.server = "https://127.0.0.1:6443",
                                           .token = MARK_SECRET};
    visit_initialize(argc, argv);
    struct http_server_options options = {
        .loop = machine_new_loop(), .address = "127.0.0.1:6443", .handle = master_handle};
    access.ca = machine_path("ca");
    /* An empty kubeconfig keeps that of the person who runs the fuzzer out of it. */
    access.kubeconfig = machine_file("kubeconfig", STR("{apiVersion: v1, kind: Config}"));
    machine_must(tls_config_load(&options.tls, machine_path("server"), machine_path("server.key"),
                                 access.ca, TLS_PEER_OPTIONAL, &machine_error));
    machine_must(http_server_start(&master, &options, &machine_error));
    machine_must(session_open(&access, "logship-ui", &session, &machine_error));
    machine_must(ui_server_start(
        &server,
        &(struct ui_server_options){.loop = options.loop, .session = session, .port = UI_PORT},
        &machine_error));
    visit_define("secret", str_of(strchr(ui_server_link(server), '=') + 1));
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    visit_play(&ui_port, (struct str){(const char *)data, size});
    return 0;
}
