/* Input: the machine's firewall rules, as nft or iptables list them. */
#include "node/host/pod_network/docker_rules.h"
#include "node/network/packet_check/firewall.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct ip_range pods = {{4, {10, 244, 0, 0}}, 16};
    struct str rules = {(const char *)data, size};
    struct dropping_program found[WAYS];
    struct buf buf_auto advice = BUF_INIT, change = BUF_INIT;
    for (enum way way = 0; way < WAYS; way++)
        found[way] = dropping_program_find(rules, rules, way, pods);
    assert(found[WAY_INPUT].program != FIREWALL_DOCKER);
    if (found[WAY_FORWARD].program || found[WAY_INPUT].program)
        firewall_put_advice(found, pods, &advice);
    docker_rules_change(rules, "ls0af40000", &pods, &change);
    assert(!change.len || str_ends(buf_str(&change), "COMMIT\n"));
    return 0;
}
