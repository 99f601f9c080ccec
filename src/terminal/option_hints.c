#include "terminal/option_hints.h"

#include "base/mem.h"
#include "base/spelling.h"

#include <ctype.h>

/* The flags and configuration fields of a kubelet whose counterpart has another name. */
static const struct {
    const char *kubelet, *own;
} kubelet_names[] = {
    {.kubelet = "max-pods", .own = "pods"},
    {.kubelet = "node-labels", .own = "label"},
    {.kubelet = "node-ip", .own = "address"},
    {.kubelet = "hostname-override", .own = "name"},
    {.kubelet = "root-dir", .own = "kubelet-dir"},
    {.kubelet = "container-runtime-endpoint", .own = "cri"},
    {.kubelet = "image-service-endpoint", .own = "cri"},
    {.kubelet = "static-pod-path", .own = "pod-manifest-path"},
    {.kubelet = "pod-pids-limit", .own = "pod-max-pids"},
    {.kubelet = "client-ca-file", .own = "ca"},
    {.kubelet = "cni-bin-dir", .own = "cni-bin"},
    {.kubelet = "cni-conf-dir", .own = "cni-conf"},
    {.kubelet = "network-plugin-mtu", .own = "mtu"},
};

/* Returns whether two names differ only in case, dashes and underscores, as podCIDR and pod-cidr do. */
static bool hints_match(struct str typed, const char *name)
{
    for (size_t i = 0; i < typed.n; i++) {
        if (typed.p[i] == '-' || typed.p[i] == '_') continue;
        name += strspn(name, "-");
        if (!*name || tolower((unsigned char)typed.p[i]) != *name++) return false;
    }
    return !*name;
}

const char *option_hints_suggest(struct option_rows rows, struct str typed)
{
    struct spelling near = {.typed = typed};
    for (size_t i = 0; i < rows.count; i++) {
        if (hints_match(typed, rows.items[i].name)) return rows.items[i].name;
        spelling_consider(&near, rows.items[i].name);
    }
    for (size_t i = 0; i < COUNT_OF(kubelet_names); i++)
        if (hints_match(typed, kubelet_names[i].kubelet) &&
            options_find(rows, str_of(kubelet_names[i].own)))
            return kubelet_names[i].own;
    return near.closest;
}

char option_hints_pair_sign(const struct option_row *row)
{
    return strcmp(row->name, "eviction-hard") == 0 ? '<' : '=';
}
