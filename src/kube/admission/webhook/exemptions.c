#include "kube/admission/webhook/exemptions.h"

#include "base/mem.h"
#include "proto/schema/kind_info.h"

enum exempt_from { FROM_WEBHOOKS = 1, FROM_POLICIES = 2, FROM_BOTH = 3 };
enum { WRITES = RULE_CREATE | RULE_UPDATE | RULE_DELETE };

static bool is_webhook_configuration(const struct kind *kind)
{
    return kind == kind_mutating_webhooks || kind == kind_validating_webhooks;
}

static bool is_policy(const struct kind *kind)
{
    return kind_has(kind, KIND_POLICY);
}

/* A review is a question, which is answered and not stored. */
static bool is_review(const struct kind *kind)
{
    return !kind->custom && kind->verbs == VERB_CREATE;
}

/* The writes that are exempt from admission. The rows with is_own must come first, because exemptions_cover_own_write
 * stops at the first other row. */
static const struct exemption {
    const char *description;
    const struct kind *const *kind;
    bool (*covers)(const struct kind *kind); /* This selects the kinds of a row without `kind`. */
    unsigned operations;
    enum exempt_from from;
    bool is_own; /* The row covers only what the cluster writes itself. */
    const char *subresource, *ns;
} exemptions[] = {
    {.description = "the statuses of pods that the cluster itself writes",
     .kind = &kind_pod,
     .operations = RULE_UPDATE,
     .from = FROM_BOTH,
     .is_own = true,
     .subresource = "status"},
    {.description = "the statuses of nodes that the cluster itself writes",
     .kind = &kind_node,
     .operations = RULE_UPDATE,
     .from = FROM_BOTH,
     .is_own = true,
     .subresource = "status"},
    {.description = "the Leases of Logship's nodes",
     .kind = &kind_lease,
     .operations = WRITES,
     .from = FROM_BOTH,
     .is_own = true,
     .ns = "kube-node-lease"},
    {.description = "the Events that the cluster itself writes",
     .kind = &kind_event,
     .operations = WRITES,
     .from = FROM_BOTH,
     .is_own = true},
    /* The remaining rows are exempt in Kubernetes too. */
    {.description = "changes of webhook configurations",
     .covers = is_webhook_configuration,
     .operations = WRITES,
     .from = FROM_WEBHOOKS},
    {.description = "changes of admission policies and their bindings",
     .covers = is_policy,
     .operations = WRITES,
     .from = FROM_BOTH},
    {.description = "token and access reviews",
     .covers = is_review,
     .operations = RULE_CREATE,
     .from = FROM_POLICIES},
};

bool exemptions_cover_own_write(const struct kind *kind, const char *subresource, const char *ns)
{
    for (const struct exemption *e = exemptions; e->is_own; e++)
        if (*e->kind == kind && str_eq(str_of(e->subresource), str_of(subresource)) &&
            (!e->ns || str_is(str_of(ns), e->ns)))
            return true;
    return false;
}

bool exemptions_cover_kind(const struct kind *kind, bool from_webhooks)
{
    unsigned from = from_webhooks ? FROM_WEBHOOKS : FROM_POLICIES;
    for (size_t i = 0; i < COUNT_OF(exemptions); i++) {
        const struct exemption *e = &exemptions[i];
        if (!e->is_own && e->from & from && e->covers(kind)) return true;
    }
    return false;
}

static bool exemption_matches_kind(const struct exemption *e, const struct kind *kind,
                                   struct mp rules)
{
    struct rule_request request = {.resource = str_of(kind->resource),
                                   .subresource = str_of(e->subresource),
                                   .namespaced = kind->namespaced};
    for (unsigned operation = RULE_CREATE; operation <= RULE_DELETE; operation <<= 1) {
        request.operation = (enum rule_operation)operation;
        if (e->operations & operation && rules_match_kind(rules, &request, kind)) return true;
    }
    return false;
}

static bool exemption_is_matched(const struct exemption *e, struct mp rules)
{
    if (e->kind) return exemption_matches_kind(e, *e->kind, rules);
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        if (e->covers(kind_at(i)) && exemption_matches_kind(e, kind_at(i), rules)) return true;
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
    for (size_t i = 0; i < COUNT_OF(exemptions); i++) {
        const struct exemption *e = &exemptions[i];
        if (!exemption_applies(e, from, doc)) continue;
        buf_printf(&list, "%s%s", list.len ? "; " : "", e->description);
    }
    if (list.len)
        causes_add(warnings, "", "",
                   "the rules also match requests that are exempt from admission, so that the "
                   "cluster can always recover: %s",
                   list.data);
}
