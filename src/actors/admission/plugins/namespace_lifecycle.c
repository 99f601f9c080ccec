/* The NamespaceLifecycle plugin, which rejects new objects in a namespace that is missing or terminating. */
#include "actors/admission/plugins/plugin.h"

#include <stdio.h>

static void refuse_terminating(const struct actor *a, struct decision *out)
{
    struct result_cause *cause = &out->result.cause;
    decision_forbidden(out, a,
                       "unable to create new content in namespace %s because it is being "
                       "terminated",
                       a->ns);
    *cause = (struct result_cause){.reason = "NamespaceTerminating", .field = "metadata.namespace"};
    snprintf(cause->message, sizeof cause->message, "namespace %s is being terminated", a->ns);
}

bool admit_into_namespace(struct world *w, const struct actor *a, struct decision *out)
{
    if (!a->ns) return true;
    const struct object *ns = world_get(w, kind_namespace, NULL, istr_str(a->ns));
    if (!ns)
        result_refuse(&out->result, 404, "NotFound", "namespaces \"%s\" not found", a->ns);
    else if (ns->deleted_s)
        refuse_terminating(a, out);
    return ns && !ns->deleted_s;
}
