#include "kube/admission/webhook/exemptions.h"

#include "base/mem.h"

enum exempt_from { FROM_WEBHOOKS = 1, FROM_POLICIES = 2, FROM_BOTH = 3 };
enum { WRITES = RULE_CREATE | RULE_UPDATE | RULE_DELETE };

#define ADMISSION(resource) resource ".admissionregistration.k8s.io"
#define CONFIGURATIONS      "changes of webhook configurations"
#define POLICIES            "changes of admission policies and their bindings"
#define REVIEWS             "token and access reviews"

/* The writes that are exempt from admission. The rows with is_own must come first, because exemptions_cover_own_write
 * stops at the first other row. Rows with the same description must be adjacent, so that a warning lists each
 * description once. */
static const struct exemption {
    const char *description;
    const char *kind;
    unsigned operations;
    enum exempt_from from;
    bool is_own; /* The row covers only what the cluster writes itself. */
    const char *subresource, *ns;
} exemptions[] = {
    {.description = "the statuses of pods that the cluster itself writes",
     .kind = "pods",
     .operations = RULE_UPDATE,
     .from = FROM_BOTH,
     .is_own = true,
     .subresource = "status"},
    {.description = "the statuses of nodes that the cluster itself writes",
     .kind = "nodes",
     .operations = RULE_UPDATE,
     .from = FROM_BOTH,
     .is_own = true,
     .subresource = "status"},
    {.description = "the Leases of Logship's nodes",
     .kind = "leases.coordination.k8s.io",
     .operations = WRITES,
     .from = FROM_BOTH,
     .is_own = true,
     .ns = "kube-node-lease"},
    {.description = "the Events that the cluster itself writes",
     .kind = "events",
     .operations = WRITES,
     .from = FROM_BOTH,
     .is_own = true},
    /* The remaining rows are exempt in Kubernetes too. */
    {.description = CONFIGURATIONS,
     .kind = ADMISSION("mutatingwebhookconfigurations"),
     .operations = WRITES,
     .from = FROM_WEBHOOKS},
    {.description = CONFIGURATIONS,
     .kind = ADMISSION("validatingwebhookconfigurations"),
     .operations = WRITES,
     .from = FROM_WEBHOOKS},
    {.description = POLICIES,
     .kind = ADMISSION("mutatingadmissionpolicies"),
     .operations = WRITES,
     .from = FROM_BOTH},
    {.description = POLICIES,
     .kind = ADMISSION("mutatingadmissionpolicybindings"),
     .operations = WRITES,
     .from = FROM_BOTH},
    {.description = POLICIES,
     .kind = ADMISSION("validatingadmissionpolicies"),
     .operations = WRITES,
     .from = FROM_BOTH},
    {.description = POLICIES,
     .kind = ADMISSION("validatingadmissionpolicybindings"),
     .operations = WRITES,
     .from = FROM_BOTH},
    {.description = REVIEWS,
     .kind = "tokenreviews.authentication.k8s.io",
     .operations = RULE_CREATE,
     .from = FROM_POLICIES},
    {.description = REVIEWS,
     .kind = "selfsubjectreviews.authentication.k8s.io",
     .operations = RULE_CREATE,
     .from = FROM_POLICIES},
    {.description = REVIEWS,
     .kind = "subjectaccessreviews.authorization.k8s.io",
     .operations = RULE_CREATE,
     .from = FROM_POLICIES},
    {.description = REVIEWS,
     .kind = "localsubjectaccessreviews.authorization.k8s.io",
     .operations = RULE_CREATE,
     .from = FROM_POLICIES},
    {.description = REVIEWS,
     .kind = "selfsubjectaccessreviews.authorization.k8s.io",
     .operations = RULE_CREATE,
     .from = FROM_POLICIES},
    {.description = REVIEWS,
     .kind = "selfsubjectrulesreviews.authorization.k8s.io",
     .operations = RULE_CREATE,
     .from = FROM_POLICIES},
};

bool exemptions_cover_own_write(const struct kind *kind, const char *subresource, const char *ns)
{
    for (const struct exemption *e = exemptions; e->is_own; e++)
        if (strcmp(e->kind, kind->key) == 0 &&
            str_eq(str_of(e->subresource), str_of(subresource)) &&
            (!e->ns || str_is(str_of(ns), e->ns)))
            return true;
    return false;
}

bool exemptions_cover_kind(const struct kind *kind, bool from_webhooks)
{
    unsigned from = from_webhooks ? FROM_WEBHOOKS : FROM_POLICIES;
    for (size_t i = 0; i < COUNT_OF(exemptions); i++) {
        const struct exemption *e = &exemptions[i];
        if (!e->is_own && e->from & from && strcmp(e->kind, kind->key) == 0) return true;
    }
    return false;
}

static bool exemption_is_matched(const struct exemption *e, struct mp rules)
{
    const struct kind *kind = kind_by_key(str_of(e->kind));
    struct rule_request request = {.resource = str_of(kind->resource),
                                   .subresource = str_of(e->subresource),
                                   .namespaced = kind->namespaced};
    for (unsigned operation = RULE_CREATE; operation <= RULE_DELETE; operation <<= 1) {
        request.operation = (enum rule_operation)operation;
        if (e->operations & operation && rules_match_kind(rules, &request, kind)) return true;
    }
    return false;
}

static bool exemption_applies(const struct exemption *e, enum exempt_from from, struct mp doc)
{
    if (!(e->from & from)) return false;
    if (from == FROM_POLICIES)
        return exemption_is_matched(e, mp_path(doc, "spec.matchConstraints.resourceRules"));
    mp_each(it, mp_get(doc, "webhooks"))
        if (exemption_is_matched(e, mp_get(it.value, "rules"))) return true;
    return false;
}

void exemptions_warn(const struct kind *kind, struct mp doc, struct causes *warnings)
{
    if (strcmp(kind->group, "admissionregistration.k8s.io") != 0) return;
    enum exempt_from from = mp_get(doc, "webhooks").count ? FROM_WEBHOOKS : FROM_POLICIES;
    buf_auto struct buf list = BUF_INIT;
    const char *last = "";
    for (size_t i = 0; i < COUNT_OF(exemptions); i++) {
        const struct exemption *e = &exemptions[i];
        if (strcmp(e->description, last) == 0 || !exemption_applies(e, from, doc)) continue;
        buf_printf(&list, "%s%s", list.len ? "; " : "", e->description);
        last = e->description;
    }
    if (list.len)
        causes_add(warnings, "", "",
                   "the rules also match requests that are exempt from admission, so that the "
                   "cluster can always recover: %s",
                   list.data);
}
