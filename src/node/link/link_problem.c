#include "node/link/link_problem.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/identity/identity.h"
#include "node/link/master_dial.h"

#include <stdio.h>
#include <string.h>

enum { AGAIN_MS = 30 * 1000, OTHER_MS = 5 * 1000 };

#define NODE_PORT "--master takes a master's --node address (with 'logship up': API port + 200)"

/* The advice for each connection error. The first row whose `reason` occurs in the error text applies. The wording of
 * the errors comes from OpenSSL and libuv, except for the phrases that have a name. */
static const struct {
    const char *reason, *remedy;
} remedies[] = {
    {.reason = NODE_CA_EXPIRED, .remedy = NODE_CA_ADVICE},
    {.reason = NODE_CA_UNKNOWN, .remedy = NODE_REJOIN_ADVICE},
    {.reason = DIAL_NOT_RELAYED,
     .remedy = "upgrade the masters, or let this node reach their --node addresses"},
    {.reason = DIAL_NOT_AUTHENTICATED,
     .remedy = "a load balancer must pass TLS through, and the node's certificate must be valid"},
    {.reason = DIAL_THROUGH_API,
     .remedy = "check that this address points to the API port of running masters, that their "
               "certificates name it (--tls-san), and the network and firewalls"},
    {.reason = "certificate required",
     .remedy = "this port does not accept node connections: " NODE_PORT},
    {.reason = "alert", .remedy = "the master refuses this connection: " NODE_PORT},
    {.reason = "hostname mismatch",
     .remedy = "its certificate is for another name: set --master to a name or address that is in "
               "the certificate"},
    {.reason = "IP address mismatch",
     .remedy = "its certificate is for another address: set --master to a name or address that is "
               "in the certificate"},
    {.reason = "certificate has expired",
     .remedy = "issue the masters a new certificate, or set this machine's clock"},
    {.reason = "certificate is not yet valid", .remedy = "set this machine's clock"},
    {.reason = "certificate",
     .remedy = "--ca must be the certificate of the CA that signed the master's certificate "
               "(DIR/pki/ca.crt of 'logship up'). If that CA was replaced, copy the new one"},
    {.reason = "TLS", .remedy = "the server there does not accept node connections: " NODE_PORT},
    {.reason = "refused",
     .remedy = "nothing listens there: start that master, or correct the address; " NODE_PORT},
    {.reason = "unknown node or service",
     .remedy = "no such host name: correct --master, or the machine's DNS"},
    {.reason = "name resolution",
     .remedy = "DNS lookups fail on this machine: fix DNS, or set --master to an IP address"},
    {.reason = "timed out",
     .remedy = "nothing answers: check the address, the network and firewalls"},
    {.reason = "unreachable",
     .remedy = "there is no route to that address: check the address and the network"},
};

const char *link_problem_advice(const struct error *why)
{
    if (why->code == E_TOOBIG || why->code == E_INVALID)
        return "the server there does not accept node connections: " NODE_PORT;
    for (size_t i = 0; i < COUNT_OF(remedies); i++)
        if (strstr(why->text, remedies[i].reason)) return remedies[i].remedy;
    return "check that it is a master's --node address, and see the master's log";
}

bool link_problem_is_due(struct link_problem *t, const char *text, uint64_t now_ms)
{
    char cut[sizeof t->said];
    snprintf(cut, sizeof cut, "%s", text);
    uint64_t pause = strcmp(cut, t->said) == 0 ? AGAIN_MS : OTHER_MS;
    if (t->said[0] && now_ms - t->said_ms < pause) return false;
    memcpy(t->said, cut, sizeof cut);
    t->said_ms = now_ms;
    return true;
}

void link_problem_report(struct link_problem *t, const char *node, const char *address,
                         const struct error *why, uint64_t now_ms)
{
    const char *remedy = link_problem_advice(why);
    bool named = strstr(why->text, address) != NULL;
    if (link_problem_is_due(t, remedy, now_ms))
        trace_warn("node", "%s cannot join: %s%s%s; %s. Retrying.", node, named ? "" : address,
                   named ? "" : ": ", why->text, remedy);
}
