/* `logship envtest` lets Logship stand in for the two programs that controller-runtime's envtest starts. */
#include "base/mem.h"
#include "cli/commands/commands.h"
#include "setup/envtest/apiserver.h"
#include "setup/envtest/assets.h"
#include "setup/envtest/etcd.h"
#include "terminal/print.h"

#include <stdlib.h>

#define ENVTEST_IGNORE      "LOGSHIP_ENVTEST_IGNORE"
#define ENVTEST_CONTROLLERS "LOGSHIP_ENVTEST_CONTROLLERS"

static int envtest_read_controllers(struct invocation *c, bool can_sign,
                                    struct envtest_controllers *out)
{
    buf_auto struct buf problem = BUF_INIT;
    const char *text = getenv(ENVTEST_CONTROLLERS);
    if (envtest_controllers_parse(text ? text : "", can_sign, out, &problem)) return 0;
    return cli_usage(c, ENVTEST_CONTROLLERS ": %s", problem.data);
}

int cmd_envtest(struct invocation *c, struct error *err)
{
    static const char purpose[] =
        "Make a directory with which controller-runtime's envtest starts Logship instead of\n"
        "kube-apiserver and etcd, and print its path (default: ~/.cache/logship/envtest):\n\n"
        "  KUBEBUILDER_ASSETS=$(logship envtest) go test ./...\n\n"
        "No controllers run by default. With " ENVTEST_CONTROLLERS "=cleanup, the tests get\n"
        "namespace deletion and garbage collection. With '*', they also get workloads and\n"
        "simulated nodes.";
    struct envtest_controllers controllers;
    mem_auto char *dir = NULL;
    int rc = cli_parse(c, purpose, NULL, 0);
    /* envtest hides the server's output, so this is where the user sees a mistake in the variable. */
    if (!rc) rc = envtest_read_controllers(c, true, &controllers);
    if (!rc) rc = envtest_assets_make(c->operand_count ? c->operands[0] : NULL, &dir, err);
    if (!rc) puts(dir);
    return rc;
}

static bool envtest_ignores(const char *word)
{
    const char *ignored = getenv(ENVTEST_IGNORE);
    const struct str name = {word, strcspn(word, "=")};
    if (!ignored) return false;
    for (struct str rest = str_of(ignored), item; str_split(&rest, ' ', &item);)
        if (str_eq(item, name) || str_is(item, word)) return true;
    return false;
}

static int envtest_advise(int status)
{
    if (status == EXIT_USAGE)
        fputs("If the tests do not depend on an option, set " ENVTEST_IGNORE "='--NAME ...'.\n",
              stderr);
    return status;
}

/* envtest passes each option as one word. Its older argument templates can also yield empty words. */
static int envtest_parse(struct invocation *c, const char *purpose, struct option_rows rows)
{
    for (int i = c->argc - 1; i > 0; i--) {
        if (*c->argv[i] && !envtest_ignores(c->argv[i])) continue;
        if (*c->argv[i]) print_line(stderr, "warning: ignoring %s", c->argv[i]);
        memmove(&c->argv[i], &c->argv[i + 1], (size_t)(c->argc - i) * sizeof *c->argv);
        c->argc--;
    }
    return envtest_advise(cli_parse(c, purpose, rows.items, rows.count));
}

int cmd_envtest_apiserver(struct invocation *c, struct error *err)
{
    static const char purpose[] = "Run a master that has kube-apiserver's options. It has no "
                                  "scheduler, controllers or nodes,\n"
                                  "except those that " ENVTEST_CONTROLLERS " names.";
    struct envtest_controllers controllers;
    buf_auto struct buf rows = BUF_INIT;
    envtest_apiserver_put_options(&rows);
    int rc = envtest_parse(c, purpose, options_of(&rows));
    if (!rc) rc = envtest_read_controllers(c, envtest_apiserver_can_sign(), &controllers);
    if (rc) return rc;
    if (envtest_apiserver_check(err)) return envtest_advise(cli_usage(c, "%s", err->text));
    return envtest_apiserver_run(&controllers, err);
}

int cmd_envtest_etcd(struct invocation *c, struct error *err)
{
    static const char purpose[] = "Pass etcd's health check, and tell 'logship envtest "
                                  "kube-apiserver' where to keep its log.";
    struct envtest_storage storage = {0};
    const char *url = NULL, *unused = NULL;
    const struct option_row rows[] = {
        {.name = "listen-client-urls",
         OPTION_IN(url),
         .help = "URL  address to listen on",
         .required = true},
        {.name = "data-dir",
         OPTION_IN(storage.dir),
         .help = "DIR  directory for the log",
         .required = true},
        {.name = "unsafe-no-fsync",
         OPTION_IN(storage.no_sync),
         .help = "do not flush writes to the disk"},
        {.name = "max-request-bytes",
         OPTION_IN(storage.max_request_bytes),
         .help = "N  refuse larger objects; etcd's own default is 1572864"},
        {.name = "advertise-client-urls",
         OPTION_IN(unused),
         .help = "URL  unused, because there are no peers"},
        {.name = "listen-peer-urls",
         OPTION_IN(unused),
         .help = "URL  unused, because there are no peers"},
    };
    int rc = envtest_parse(c, purpose, (struct option_rows){rows, COUNT_OF(rows)});
    return rc ? rc : envtest_etcd_run(url, storage, err);
}
