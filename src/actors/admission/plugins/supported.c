/* Rejects a pod that uses features which no node supports, so that no part of a pod's spec is silently ignored.
 * rules.tsv lists those features. Pods from clients are checked before they reach admission, so this plugin covers pods
 * from controllers and ephemeral containers. It also rejects fields that older masters would not honor. */
#include "actors/admission/plugins/plugin.h"
#include "actors/objects/world/level_limits.h"
#include "base/mem.h"
#include "kube/validation/validate.h"
#include "proto/node/node_features.h"

#include <stdio.h>

/* Appends the causes whose fields start with `prefix`, as many as fit into a result. Returns the number of matching
 * causes, including those that did not fit. */
static unsigned put_causes(const struct causes *causes, const char *prefix, struct buf *out)
{
    enum { TEXT_MAX = 300 };
    unsigned found = 0, left = 0;
    for (size_t i = 0; i < causes->count; i++) {
        const struct cause *cause = &causes->items[i];
        if (!str_starts(str_of(cause->field), prefix)) continue;
        if (found++ && out->len + strlen(cause->field) + strlen(cause->message) > TEXT_MAX)
            left++;
        else
            buf_printf(out, "%s%s: %s", found > 1 ? ", " : "", cause->field, cause->message);
    }
    if (left) buf_printf(out, ", and %u more", left);
    return found;
}

static bool masters_know_features(struct admission_request *r)
{
    const uint64_t level = level_limits_apply(r->level_limits, r->world);
    if (level >= LEVEL_NEWEST) return true;
    uint32_t early =
        node_features_above_level(node_features_needed(mp_get(r->body, "spec")), level);
    if (!early) return true;
    const struct node_feature_row *row = node_features_first(early);
    buf_auto struct buf why = BUF_INIT;
    return level_limits_allow(r->level_limits, r->world, row->field, feature_level(row->masters),
                              &why) ||
           admission_forbid(r, "%s", why.data);
}

/* An ephemeral container joins a pod that has already passed the scheduler and the agent's admission. */
static bool node_has_added_features(struct admission_request *r)
{
    istr name = r->actor->object->node;
    const struct object *node = name ? world_get(r->world, kind_node, NULL, istr_str(name)) : NULL;
    if (!node) return true;
    uint32_t missing = node_features_needed(mp_get(r->body, "spec")) &
                       ~node_features_needed(mp_get(r->old, "spec")) &
                       node_features_lacking(doc_root(status_doc(node->status)));
    if (!missing) return true;
    mem_auto char *why = node_features_explain(missing);
    return admission_forbid(r, "%s", why);
}

bool admit_supported(struct admission_request *r)
{
    static const char added[] = "spec.ephemeralContainers";
    struct causes causes = {0};
    buf_auto struct buf text = BUF_INIT;
    /* An update can only add ephemeral containers. The rest of the spec was checked when the pod was created. */
    bool updates = r->old.type != MP_END;
    if (updates && mp_same(mp_path(r->old, added), mp_path(r->body, added))) return true;
    validate_support(kind_pod, r->body, &causes);
    unsigned found = causes.count ? put_causes(&causes, updates ? added : "", &text) : 0;
    causes_free(&causes);
    if (!found) return masters_know_features(r) && (!updates || node_has_added_features(r));
    decision_invalid(r->out, r->actor, "%s", text.data);
    struct result_cause *cause = &r->out->result.cause;
    *cause = (struct result_cause){.reason = "FieldValueForbidden", .field = "spec"};
    snprintf(cause->message, sizeof cause->message, "%s", text.data);
    return false;
}
