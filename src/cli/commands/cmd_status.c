/* `logship status` reports whether the cluster is healthy, what is wrong, and how to fix it. */
#include "cli/commands/commands.h"

#include "base/printable.h"
#include "cli/status/status_ask.h"
#include "cli/status/status_text.h"
#include "proto/codec/json_indent.h"
#include "proto/scalar/time_zone.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"

#include <stdio.h>

static const char about_status[] =
    "Show the health of a cluster: the masters with their data, clocks and disks, the nodes,\n"
    "and any problems with their suggested fixes. The command queries any master that responds.\n"
    "The exit status is 0 only if the cluster is healthy. -o json prints the same document as\n"
    "'kubectl get --raw /logship/status'.";

static void status_print(const struct invocation *c, const struct status_answer *answer,
                         bool is_detour)
{
    const struct buf *json = &answer->document.text, *packed = &answer->document.packed;
    buf_auto struct buf out = BUF_INIT;
    if (c->output == OUTPUT_JSON) {
        json_indent(&(struct json_indent){0}, buf_str(json), &out);
        printable_escape(&out, 0, PRINTABLE_JSON);
    } else if (!cli_print_document(c, mp_read_buf(packed))) {
        struct time_zone *zone = local_zone();
        status_put_screen(mp_read_buf(packed), is_detour, zone, output_has_colors(), &out);
        time_zone_free(zone);
    }
    if (out.len) fwrite(out.data, 1, out.len, stdout);
}

int cmd_status(struct invocation *c, struct error *err)
{
    struct option_duration timeout = {.ms = 10000};
    struct status_answer answer;
    buf_auto struct buf message = BUF_INIT;
    const struct option_row rows[] = {
        {.name = "timeout",
         .aliases = "request-timeout",
         OPTION_IN(timeout),
         .help = "DURATION  how long to wait for each master (default: 10s; 0: no limit)"}};
    int rc = CLI_PARSE(c, about_status, rows);
    if (!rc) rc = cli_connect(c, err);
    if (rc) return rc;
    unsigned timeout_ms = timeout.ms && timeout.ms < INT32_MAX ? (unsigned)timeout.ms : INT32_MAX;
    if (status_ask(c->session, &c->access, timeout_ms, &answer, &message)) {
        session_answer_free(&answer.document);
        fprintf(stderr, "logship status: %s", message.data);
        return 1;
    }
    if (message.len) fprintf(stderr, "Warning: %s", message.data);
    status_print(c, &answer, message.len > 0);
    const struct buf *packed = &answer.document.packed;
    bool good = !message.len && status_is_good(mp_read_buf(packed));
    session_answer_free(&answer.document);
    return good ? 0 : 1;
}
