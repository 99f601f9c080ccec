/* `logship status` reports whether the cluster is healthy, what is wrong, and how to fix it. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "cli/status/status_ask.h"
#include "cli/status/status_text.h"
#include "proto/codec/json_indent.h"
#include "proto/scalar/duration.h"
#include "proto/scalar/time_zone.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"

#include <stdio.h>

static const char about[] =
    "Show the health of a cluster: the masters with their data, clocks and disks, the nodes,\n"
    "and any problems with their suggested fixes. The command queries any master that responds.\n"
    "The exit status is 0 only if the cluster is healthy. -o json prints the same document as\n"
    "'kubectl get --raw /logship/status'.";

struct status_args {
    struct access_options access;
    const char *dir, *output, *timeout;
    unsigned timeout_ms;
};

/* As with kubectl, a number without a unit means seconds, and 0 means no limit. */
static int timeout_parse(const char *text, unsigned *out_ms, struct error *err)
{
    enum { LONGEST_MS = INT32_MAX };
    int64_t ns;
    mem_auto char *duration = mem_printf("%s%s", text, text[strspn(text, "0123456789")] ? "" : "s");
    if (duration_parse(str_of(duration), &ns, err) || ns < 0)
        return error_set(err, E_INVALID,
                         "--request-timeout must be a duration such as 5s or 1m, not %s", text);
    int64_t ms = ns / 1000000 + (ns % 1000000 != 0);
    *out_ms = !ms || ms > LONGEST_MS ? LONGEST_MS : (unsigned)ms;
    return 0;
}

/* Validates the combination of options, and finds the kubeconfig of a local cluster. */
static int args_check(struct status_args *a, struct error *err)
{
    if (a->output && strcmp(a->output, "json") != 0)
        return error_set(err, E_INVALID, "--output can be json, not %s", a->output);
    if (timeout_parse(a->timeout ? a->timeout : "10s", &a->timeout_ms, err)) return E_INVALID;
    return access_use_local_cluster(&a->access, a->dir, err);
}

static void status_print(const struct status_args *a, const struct status_answer *answer,
                         bool is_detour)
{
    const struct buf *json = &answer->document.text, *packed = &answer->document.packed;
    buf_auto struct buf out = BUF_INIT;
    if (a->output) {
        json_indent(&(struct json_indent){0}, buf_str(json), &out);
        printable_escape(&out, 0, PRINTABLE_JSON);
    } else {
        struct time_zone *zone = local_zone();
        status_put_screen(mp_read_buf(packed), is_detour, zone, output_has_colors(), &out);
        time_zone_free(zone);
    }
    fwrite(out.data, 1, out.len, stdout);
}

static int cmd_status(int argc, char **argv)
{
    struct status_args a = {0};
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(a.dir),
         .help = "DIR  directory of a local cluster created with 'logship up'"},
        {.name = "output", OPTION_IN(a.output), .help = "FORMAT  output format: json"},
        {.name = "o", OPTION_IN(a.output), .help = "FORMAT  same as --output"},
        {.name = "user", OPTION_IN(a.access.user), .help = "NAME  kubeconfig user to use"},
        {.name = "request-timeout",
         OPTION_IN(a.timeout),
         .help = "DURATION  how long to wait for each master (default: 10s; 0: no limit)"},
        ACCESS_OPTIONS(a.access),
    };
    int rc = OPTIONS_PARSE("status", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct error err = {0};
    struct status_answer answer;
    if (args_check(&a, &err)) {
        cli_fail("status", &err);
        return 2;
    }
    buf_auto struct buf message = BUF_INIT;
    if (status_ask(&a.access, a.timeout_ms, &answer, &message)) {
        status_answer_free(&answer);
        fprintf(stderr, "logship status: %s", message.data);
        return 1;
    }
    if (message.len) fprintf(stderr, "Warning: %s", message.data);
    status_print(&a, &answer, message.len > 0);
    const struct buf *packed = &answer.document.packed;
    bool good = !message.len && status_is_good(mp_read_buf(packed));
    status_answer_free(&answer);
    return good ? 0 : 1;
}

const struct verb verb_status = {.name = "status",
                                 .summary = "Show cluster health, problems and suggested fixes",
                                 .run = cmd_status};
