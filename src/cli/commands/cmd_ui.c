/* `logship ui` serves the web UI, which shows the cluster now or at any point in its history. */
#include "cli/commands/commands.h"

#include "api/page/page.h"
#include "client/ui/browser.h"
#include "client/ui/ui_server.h"

#include <stdio.h>
#include <uv.h>

static const char about[] =
    "Open the web UI in a browser. It shows the cluster's problems, what changed and why, now\n"
    "or at any point in its history. Only a kubeconfig is required. The UI is served from this\n"
    "machine, and only the printed URL grants access to the cluster. Each master also serves\n"
    "the UI at /logship/ui/ for users who log in with a token.\n\n"
    "'logship ui LINK' opens a link that someone copied from the UI, using your own kubeconfig.";

/* Returns the part of the link after '#', or NULL if there is none or it has characters that the web UI never writes
 * there. The check is needed because this text is copied into a file that the browser opens. */
static const char *view_of(const char *link)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%&=+*-._:/";
    const char *view = strchr(link, '#');
    return view && !view[1 + strspn(view + 1, plain)] ? view + 1 : NULL;
}

static int cmd_ui(int argc, char **argv)
{
    struct access_options access = {0};
    unsigned long long port = 0;
    bool quiet = false;
    const struct option_row rows[] = {
        ACCESS_OPTIONS(access),
        {.name = "port",
         OPTION_IN(port),
         .help = "PORT  port to listen on at 127.0.0.1 (default: any free port)"},
        {.name = "no-browser", OPTION_IN(quiet), .help = "print the URL without opening a browser"},
    };
    int links = 0, rc = OPTIONS_PARSE("ui", about, rows, argc, argv, &links);
    if (rc) return rc > 0 ? 0 : 2;
    const char *view = links ? view_of(argv[1]) : NULL;
    if (links > 1 || (links && !view)) {
        fputs("logship ui: the only argument is a link from the page's 'Copy link', in quotes\n",
              stderr);
        return 2;
    }
    struct error err = {0};
    struct ui_server *server;
    uv_loop_t *loop = uv_default_loop();
    if (port > 65535) {
        fputs("logship ui: --port must be at most 65535\n", stderr);
        return 2;
    }
    if (!page_exists()) {
        fputs(
            "logship ui: this program was built without the page, because npm was missing. Install "
            "npm and build it again.\n",
            stderr);
        return 1;
    }
    if (ui_server_start(&server,
                        &(struct ui_server_options){
                            .loop = loop, .access = &access, .port = (unsigned)port, .view = view},
                        &err))
        return cli_fail("ui", &err);
    printf("%s\nshows %s until Ctrl-C. Whoever has the address acts as you.\n",
           ui_server_link(server), ui_server_cluster(server));
    fflush(stdout);
    if (!quiet) browser_open(loop, ui_server_link(server));
    return uv_run(loop, UV_RUN_DEFAULT);
}

const struct verb verb_ui = {
    .name = "ui", .summary = "Browse a cluster and its history in the web UI", .run = cmd_ui};
