#include "node/network/packet_check/firewall.h"

#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/pod_network/docker_rules.h"

enum { LISTING_MS = 20 * 1000 };

int firewall_find(struct ip_range range, struct dropping_program found[WAYS], struct error *err)
{
    const struct exec_options options = {.timeout_ms = LISTING_MS};
    struct buf buf_auto ruleset = BUF_INIT, legacy = BUF_INIT;
    mem_auto char *nft = exec_find("nft"),
                  *iptables = iptables_find(IPTABLES_LEGACY, range.first.size);
    /* --terse omits the elements of sets, whose listing takes minutes in a large cluster. */
    int rc = nft ? exec_run(EXEC(nft, "--terse", "list", "ruleset"), &options, &ruleset, err)
                 : error_set(err, E_NOTFOUND, "nft is not installed");
    int legacy_rc = iptables ? exec_run(EXEC(iptables, "-w", "-S"), &options, &legacy, err) : 0;
    for (enum way way = 0; way < WAYS; way++)
        found[way] = dropping_program_find(buf_str(&ruleset), buf_str(&legacy), way, range);
    return rc ? rc : legacy_rc;
}

void firewall_put_advice(const struct dropping_program found[WAYS], struct ip_range range,
                         struct buf *out)
{
    const struct dropping_program *forward = &found[WAY_FORWARD], *input = &found[WAY_INPUT];
    bool same = forward->program == input->program;
    /* The command for firewalld opens both ways. */
    bool needs_input = input->program && !(same && input->program == FIREWALL_FIREWALLD);
    buf_puts(out, "packet rules of ");
    dropping_program_put_name(forward->program ? forward : input, out);
    if (forward->program && input->program && !same) {
        buf_puts(out, " and ");
        dropping_program_put_name(input, out);
    }
    buf_puts(out, ". To let them pass: ");
    if (forward->program) dropping_program_put_commands(forward, WAY_FORWARD, range, out);
    if (forward->program && needs_input) buf_puts(out, " && ");
    if (needs_input) dropping_program_put_commands(input, WAY_INPUT, range, out);
    if (forward->program) dropping_program_put_saving(forward, out);
    if (input->program && !same) dropping_program_put_saving(input, out);
}
