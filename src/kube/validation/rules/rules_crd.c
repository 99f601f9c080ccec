/* Validation rules for CustomResourceDefinitions: names, group, scope and immutable fields. */
#include "base/mem.h"
#include "kube/crd/conditions.h"
#include "kube/validation/checker.h"
#include "kube/validation/rules/rules_crd_schema.h"
#include "proto/object/condition.h"
#include "proto/object/named.h"

static void crd_label(struct checker *c, const char *field, struct mp value)
{
    const char *wrong = name_check_dns_1035(mp_str(value));
    if (wrong) check_invalid_str(c, field, mp_str(value), wrong);
}

static void crd_kind(struct checker *c, const char *field, struct mp value)
{
    const char *wrong = name_check_kind(mp_str(value));
    if (wrong) check_invalid_str(c, field, mp_str(value), wrong);
}

static void crd_labels(struct checker *c, const char *field, struct mp list)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        mem_auto char *at = mem_printf("%s[%u]", field, i);
        crd_label(c, at, it.value);
    }
}

static void crd_names(struct checker *c, struct mp names)
{
    struct mp kind = mp_get(names, "kind"), list = mp_get(names, "listKind");
    static const char *const needed[] = {"plural", "singular", "kind", "listKind"};
    for (size_t i = 0; i < COUNT_OF(needed); i++) {
        mem_auto char *field = mem_printf("spec.names.%s", needed[i]);
        struct mp value = mp_get(names, needed[i]);
        if (!mp_str(value).n)
            check_required(c, field, NULL);
        else if (i < 2)
            crd_label(c, field, value);
        else
            crd_kind(c, field, value);
    }
    crd_labels(c, "spec.names.shortNames", mp_get(names, "shortNames"));
    crd_labels(c, "spec.names.categories", mp_get(names, "categories"));
    if (mp_str(kind).n && str_eq(mp_str(kind), mp_str(list)))
        check_invalid(c, "spec.names.listKind", list, "kind and listKind may not be the same");
}

static void crd_group(struct checker *c, struct mp root, struct mp spec)
{
    struct str group = mp_str(mp_get(spec, "group")),
               plural = mp_str(mp_path(spec, "names.plural"));
    struct str name = mp_str(mp_path(root, "metadata.name"));
    const char *wrong = group.n ? name_check_dns_subdomain(group) : NULL;
    if (!group.n)
        check_required(c, "spec.group", NULL);
    else if (wrong)
        check_invalid_str(c, "spec.group", group, wrong);
    else if (!memchr(group.p, '.', group.n))
        check_invalid_str(c, "spec.group", group, "should be a domain with at least one dot");
    mem_auto char *wanted = mem_printf("%.*s.%.*s", STR_ARGS(plural), STR_ARGS(group));
    if (!str_is(name, wanted))
        check_invalid_str(c, "metadata.name", name, "must be spec.names.plural+\".\"+spec.group");
}

/* A CRD in a k8s.io or kubernetes.io group needs an approval annotation. v1beta1 does not require the annotation, and
 * an update may leave it missing or invalid if it already was. */
static void crd_approved(struct checker *c, struct mp root, struct str group)
{
    static const char field[] = "metadata.annotations[" CRD_APPROVAL_ANNOTATION "]";
    buf_auto struct buf why = BUF_INIT;
    struct mp annotations = mp_path(root, "metadata.annotations");
    struct mp old = mp_path(c->old_root, "metadata.annotations");
    enum crd_approval now = crd_approval_of(group, annotations, &why);
    if (c->beta || (check_is_update(c) && now == crd_approval_of(group, old, NULL))) return;
    if (now == CRD_APPROVAL_MISSING)
        check_required(c, field, why.data);
    else if (now == CRD_APPROVAL_INVALID)
        check_invalid(c, field, mp_get(annotations, CRD_APPROVAL_ANNOTATION), why.data);
}

static void crd_scope_and_conversion(struct checker *c, struct mp spec)
{
    static const char *const scopes[] = {"Cluster", "Namespaced", NULL};
    static const char *const strategies[] = {"None", "Webhook", NULL};
    struct mp scope = mp_get(spec, "scope"), strategy = mp_path(spec, "conversion.strategy");
    if (!mp_str(scope).n)
        check_required(c, "spec.scope", NULL);
    else if (!mp_is(scope, "Cluster") && !mp_is(scope, "Namespaced"))
        check_unsupported(c, "spec.scope", mp_str(scope), scopes);
    if (mp_get(spec, "conversion").type != MP_END && !mp_str(strategy).n)
        check_required(c, "spec.conversion.strategy", NULL);
    if (mp_is(strategy, "Webhook") &&
        mp_path(spec, "conversion.webhook.clientConfig").type != MP_MAP)
        check_required(c, "spec.conversion.webhook.clientConfig",
                       "required when strategy is set to Webhook");
    static const char *const of_webhook[] = {"clientConfig", "conversionReviewVersions"};
    for (size_t i = 0; i < COUNT_OF(of_webhook) && !crd_schema_is_lax(c); i++) {
        struct mp given = mp_get(mp_path(spec, "conversion.webhook"), of_webhook[i]);
        mem_auto char *field = mem_printf("spec.conversion.webhook.%s", of_webhook[i]);
        if (!mp_is(strategy, "Webhook") && !check_empty(given))
            check_forbidden(c, field, "should not be set when strategy is not set to Webhook");
    }
    if (mp_str(strategy).n && !check_among(mp_str(strategy), strategies))
        check_unsupported(c, "spec.conversion.strategy", mp_str(strategy), strategies);
    if (mp_bool(mp_get(spec, "preserveUnknownFields"), false))
        check_invalid(c, "spec.preserveUnknownFields", mp_get(spec, "preserveUnknownFields"),
                      "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in "
                      "spec.versions[*].schema instead");
}

/* Checks the immutable fields. The kind and the scope become immutable only when the CRD is established, because custom
 * resources can exist from then on. */
static void crd_immutable(struct checker *c, struct mp spec, struct mp old)
{
    static const struct {
        const char *path;
        bool once_established;
    } fields[] = {{.path = "group", .once_established = false},
                  {.path = "names.plural", .once_established = false},
                  {.path = "names.kind", .once_established = true},
                  {.path = "scope", .once_established = true}};
    bool established = object_condition_is_true(c->old_root, "Established");
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        struct mp now = mp_path(spec, fields[i].path), before = mp_path(old, fields[i].path);
        if ((fields[i].once_established && !established) || mp_same(now, before)) continue;
        mem_auto char *field = mem_printf("spec.%s", fields[i].path);
        check_invalid(c, field, now, "field is immutable");
    }
}

/* A version that is listed in status.storedVersions cannot be removed from the spec, because objects may still be
 * stored in that version. */
static void crd_stored_versions(struct checker *c, struct mp spec)
{
    unsigned i = 0;
    struct mp stored = mp_path(c->root, "status.storedVersions");
    for (struct mp_iter it = mp_items(stored); mp_iter_next(&it); i++) {
        if (named_item(mp_get(spec, "versions"), mp_str(it.value)).type != MP_END) continue;
        mem_auto char *field = mem_printf("status.storedVersions[%u]", i);
        struct str name = mp_str(it.value);
        mem_auto char *why = mem_printf(
            "missing from spec.versions; %.*s was previously a storage version, and must remain in "
            "spec.versions until a storage migration ensures no data remains persisted in %.*s and "
            "removes %.*s from status.storedVersions",
            STR_ARGS(name), STR_ARGS(name), STR_ARGS(name));
        check_invalid(c, field, it.value, why);
    }
}

check_fn check_crd;
void check_crd(struct checker *c, const struct check_scope *at)
{
    struct mp spec = mp_get(at->object, "spec");
    crd_names(c, mp_get(spec, "names"));
    crd_group(c, at->object, spec);
    crd_approved(c, at->object, mp_str(mp_get(spec, "group")));
    crd_scope_and_conversion(c, spec);
    if (!check_is_update(c)) return;
    crd_immutable(c, spec, mp_get(c->old_root, "spec"));
    crd_stored_versions(c, spec);
}
