/* Rejects a pod that uses features which no node supports, so that no part of a pod's spec is silently ignored.
 * rules.tsv lists those features. Pods from clients are checked before they reach admission, so this plugin covers pods
 * from controllers and ephemeral containers. */
#include "actors/admission/plugins/plugin.h"
#include "kube/validation/validate.h"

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
    if (!found) return true;
    decision_invalid(r->out, r->actor, "%s", text.data);
    struct result_cause *cause = &r->out->result.cause;
    *cause = (struct result_cause){.reason = "FieldValueForbidden", .field = "spec"};
    snprintf(cause->message, sizeof cause->message, "%s", text.data);
    return false;
}
