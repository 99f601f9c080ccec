#include "actors/controllers/common/selection.h"

/* Newer Kubernetes releases have renamed the controllers but still accept the old names. Most new names are the old
 * name plus "-controller". This table lists the exceptions. */
static const struct {
    const char *name, *renamed;
} renamed[] = {
    {.name = "endpoint", .renamed = "endpoints-controller"},
    {.name = "endpointslicemirroring", .renamed = "endpointslice-mirroring-controller"},
    {.name = "garbagecollector", .renamed = "garbage-collector-controller"},
    {.name = "horizontalpodautoscaling", .renamed = "horizontal-pod-autoscaler-controller"},
    {.name = "root-ca-cert-publisher", .renamed = "root-ca-certificate-publisher-controller"},
    {.name = "pvc-protection", .renamed = "persistentvolumeclaim-protection-controller"},
    {.name = "pv-protection", .renamed = "persistentvolume-protection-controller"},
    {.name = "podgc", .renamed = "pod-garbage-collector-controller"},
    {.name = "resource-claim", .renamed = "resourceclaim-controller"},
    {.name = SELECTION_NODE_LIFECYCLE, .renamed = "node-lifecycle-controller"},
    {.name = "nodeipam", .renamed = "node-ipam-controller"},
    {.name = "csrapproving", .renamed = "certificatesigningrequest-approving-controller"},
    {.name = "csrsigning", .renamed = "certificatesigningrequest-signing-controller"},
    {.name = "csrcleaner", .renamed = "certificatesigningrequest-cleaner-controller"},
    {.name = "scheduler", .renamed = "kube-scheduler"},
};

bool selection_names(struct str word, const char *name)
{
    static const char suffix[] = "-controller";
    size_t n = strlen(name);
    for (size_t i = 0; i < COUNT_OF(renamed); i++)
        if (str_is(word, renamed[i].renamed)) return strcmp(renamed[i].name, name) == 0;
    return str_starts(word, name) &&
           (word.n == n || str_is((struct str){word.p + n, word.n - n}, suffix));
}

static bool is_without(struct str word, const char *name)
{
    return word.n && word.p[0] == '-' &&
           selection_names((struct str){word.p + 1, word.n - 1}, name);
}

bool selection_disables(const char *selection, const char *name)
{
    struct str rest = str_of(selection ? selection : ""), word;
    while (str_split(&rest, ',', &word))
        if (is_without(word, name)) return true;
    return false;
}

bool selection_lists(const char *selection, const char *name)
{
    struct str rest = str_of(selection ? selection : ""), word;
    while (str_split(&rest, ',', &word))
        if (selection_names(word, name)) return !selection_disables(selection, name);
    return false;
}

bool selection_adds(const char *selection, const char *name)
{
    return selection_lists(selection, name) ||
           (selection_lists(selection, "*") && !selection_disables(selection, name));
}

bool controller_has_name(const struct controller *c, struct str word)
{
    const char *const names[] = {c->name, c->duties[0], c->duties[1]};
    for (unsigned i = 0; i < 3; i++)
        if (names[i] && selection_names(word, names[i])) return true;
    return false;
}

bool controller_is_selected(const struct controller *c, const char *selection)
{
    if (!c->name || !selection) return true;
    bool all = false;
    struct str rest = str_of(selection), word;
    while (str_split(&rest, ',', &word)) {
        if (selection_names(word, c->name)) return true;
        if (is_without(word, c->name)) return false;
        all |= str_is(word, "*");
    }
    return all;
}

unsigned controller_duties_disabled(const struct controller *c, const char *selection)
{
    unsigned left = 0;
    for (unsigned i = 0; i < 2; i++)
        if (c->duties[i] && selection_disables(selection, c->duties[i])) left |= 1u << i;
    return left;
}
