#include "setup/envtest/added_controllers.h"

#include "actors/admission/plugins/switches.h"
#include "actors/controllers/common/selection.h"
#include "actors/controllers/controllers.h"
#include "base/intern.h"
#include "base/mem.h"

/* These controllers complete deletions, and create nothing. Without the last two, a claim would keep its finalizer,
 * and its namespace would never go away. */
#define CLEANUP "cleanup"
static const char *const cleanup_controllers[] = {"namespace", "garbagecollector", "pvc-protection",
                                                  "pv-protection"};

static const struct {
    const char *controller;
    enum admission_switch rule;
} relying_rules[] = {
    {.controller = "namespace", .rule = ADMIT_ONLY_EMPTY_NAMESPACE},
    {.controller = "resourcequota", .rule = ADMIT_QUOTA_AT_ONCE},
    {.controller = SELECTION_NODES, .rule = ADMIT_READY_NODE},
};

static bool added_parse_node_count(struct str text, unsigned *out, struct buf *problem)
{
    uint64_t count;
    if (str_to_u64(text, &count) && count >= 1 && count <= ENVTEST_NODES_MAX) {
        *out = (unsigned)count;
        return true;
    }
    buf_printf(problem, "'%.*s' is not a number of nodes; give 1 to %d, or -nodes for none",
               STR_ARGS(text), ENVTEST_NODES_MAX);
    return false;
}

static bool added_check_name(struct str word, struct buf *problem)
{
    buf_auto struct buf known = BUF_INIT;
    mem_auto char *text = mem_strndup(word.p, word.n);
    if (!controllers_find_unknown(text, &known).p) return true;
    buf_printf(problem,
               "there is no controller '%s'; give a comma-separated list of: *, " CLEANUP
               ", nodes, nodes=N, " SELECTION_NODE_LIFECYCLE ", %s",
               text, known.data);
    return false;
}

/* Appends one item of the list to the selection, with a comma after it. */
static bool added_parse_word(struct str word, struct buf *selection, unsigned *nodes,
                             struct buf *problem)
{
    const char *sign = str_starts(word, "-") ? "-" : "";
    const struct str name = {word.p + strlen(sign), word.n - strlen(sign)};
    if (str_is(name, CLEANUP)) {
        for (size_t i = 0; i < COUNT_OF(cleanup_controllers); i++)
            buf_printf(selection, "%s%s,", sign, cleanup_controllers[i]);
        return true;
    }
    if (str_starts(word, SELECTION_NODES "=")) {
        struct str count = word;
        str_split(&count, '=', &word);
        if (!added_parse_node_count(count, nodes, problem)) return false;
    } else if (!str_is(name, SELECTION_NODES) && !selection_names(name, SELECTION_NODE_LIFECYCLE) &&
               !added_check_name(word, problem)) {
        return false;
    }
    buf_printf(selection, "%.*s,", STR_ARGS(word));
    return true;
}

bool envtest_controllers_parse(const char *text, bool can_sign, struct envtest_controllers *out,
                               struct buf *problem)
{
    buf_auto struct buf selection = BUF_INIT;
    *out = (struct envtest_controllers){.nodes = ENVTEST_NODES_DEFAULT};
    for (struct str rest = str_of(text), word; str_split(&rest, ',', &word);)
        if (word.n && !added_parse_word(word, &selection, &out->nodes, problem)) return false;
    out->selection = selection.len ? istr_get((struct str){selection.data, selection.len - 1}) : "";
    if (!can_sign && selection_lists(out->selection, "csrsigning")) {
        buf_puts(problem, "csrsigning has no CA key; remove it, or give the API server "
                          "--cluster-signing-cert-file and --cluster-signing-key-file");
        return false;
    }
    if (!selection_adds(out->selection, SELECTION_NODES)) out->nodes = 0;
    for (size_t i = 0; i < COUNT_OF(relying_rules); i++)
        if (!selection_adds(out->selection, relying_rules[i].controller))
            out->disabled_rules |= relying_rules[i].rule;
    return true;
}
