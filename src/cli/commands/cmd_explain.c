/* `logship node explain` shows what happens to a connection on this node, and why. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "node/network/explain_node.h"

#include <netinet/in.h>
#include <stdio.h>

static const char about[] =
    "Explain how this node handles a connection to a Service or pod: which Service owns the\n"
    "address, which endpoints receive the connection, and what rejects or drops it. Give the\n"
    "destination as an address or name with a port, such as 10.96.0.1:443 or web.shop:80 (the\n"
    "Service web in the namespace shop). Requires root. Exits with status 1 if no endpoint is\n"
    "reachable.\n\n"
    "    logship node explain --dir /var/lib/logship/node --from shop/client web.shop:80";

int cmd_node_explain(struct invocation *c, struct error *err)
{
    const char *dir = NULL, *protocol = "tcp";
    struct explain_question q = {.protocol = IPPROTO_TCP};
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(dir), .help = "DIR  the node's data directory", .required = true},
        {.name = "from",
         OPTION_IN(q.from),
         .help = "CLIENT  source of the connection: an address, or a pod as NAMESPACE/NAME "
                 "(default: the node itself)"},
        {.name = "protocol", OPTION_IN(protocol), .help = "NAME  tcp (the default), udp or sctp"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    if (strcmp(protocol, "udp") == 0) q.protocol = IPPROTO_UDP;
    if (strcmp(protocol, "sctp") == 0) q.protocol = IPPROTO_SCTP;
    if (q.protocol == IPPROTO_TCP && strcmp(protocol, "tcp") != 0)
        return cli_usage(c, "--protocol must be tcp, udp or sctp");
    q.to = c->operands[0];
    struct explain_answer answer = {0};
    rc = explain_node(dir, &q, &answer, err);
    if (rc) return rc;
    printable_escape(&answer.text, 0, PRINTABLE_LINES);
    fputs(answer.text.data, stdout);
    buf_free(&answer.text);
    return answer.result > EXPLAIN_PARTLY;
}
