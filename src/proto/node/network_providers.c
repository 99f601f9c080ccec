#include "proto/node/network_providers.h"

#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/object.h"

enum { POD_NETWORK_BITS = PROVIDERS_STANDARD_CNI | PROVIDERS_EXTERNAL_PODS };

static const struct provider_word {
    const char *text;
    unsigned mask, value;
} provider_words[] = {
    {.text = "pods=builtin", .mask = POD_NETWORK_BITS},
    {.text = "pods=extensible", .mask = POD_NETWORK_BITS, .value = PROVIDERS_STANDARD_CNI},
    {.text = "pods=external", .mask = POD_NETWORK_BITS, .value = POD_NETWORK_BITS},
    {.text = "services=builtin", .mask = PROVIDERS_EXTERNAL_SERVICES},
    {.text = "services=external",
     .mask = PROVIDERS_EXTERNAL_SERVICES,
     .value = PROVIDERS_EXTERNAL_SERVICES},
    {.text = "policies=builtin", .mask = PROVIDERS_EXTERNAL_POLICIES},
    {.text = "policies=external",
     .mask = PROVIDERS_EXTERNAL_POLICIES,
     .value = PROVIDERS_EXTERNAL_POLICIES},
};

void network_providers_write(unsigned providers, const char *obstacle, struct buf *out)
{
    const size_t start = out->len;
    for (size_t i = 0; i < COUNT_OF(provider_words); i++)
        if ((providers & provider_words[i].mask) == provider_words[i].value)
            buf_printf(out, "%s%s", out->len > start ? " " : "", provider_words[i].text);
    if (obstacle && *obstacle) buf_printf(out, "; %s", obstacle);
}

unsigned network_providers_read(struct str text, struct str *obstacle)
{
    struct str words = {0}, word;
    unsigned providers = 0;
    str_split(&text, ';', &words);
    while (words.n && str_split(&words, ' ', &word))
        for (size_t i = 0; i < COUNT_OF(provider_words); i++)
            if (str_is(word, provider_words[i].text)) providers |= provider_words[i].value;
    if (obstacle) *obstacle = text.n ? (struct str){text.p + 1, text.n - 1} : text;
    return providers;
}

/* An older agent with its own network has no such condition, but it does not ask for a pod range either. */
bool node_has_own_network(const struct object *node)
{
    return mp_is(mp_get(status_condition(node->status, PROVIDERS_CONDITION), "reason"),
                 PROVIDERS_OWN_NETWORK) ||
           !doc_path(node->body, "spec.podCIDRs").count;
}

unsigned network_providers_of(const struct object *node, struct str *obstacle)
{
    const struct mp condition = status_condition(node->status, PROVIDERS_CONDITION);
    return network_providers_read(mp_str(mp_get(condition, "message")), obstacle);
}

bool network_providers_bind_pod(const struct doc *body)
{
    return !mp_bool(doc_path(body, "spec.hostNetwork"), false) ||
           mp_is(doc_path(body, "spec.dnsPolicy"), "ClusterFirstWithHostNet");
}
