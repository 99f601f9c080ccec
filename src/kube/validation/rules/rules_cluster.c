/* Validation rules for Namespaces, Events and APIServices. */
#include "kube/admission/pod_security/pod_security.h"
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/object/legacy_behavior.h"

/* Checks the Pod Security labels of a namespace. Older versions of Logship accepted any value, so an update is allowed
 * if it leaves the errors in these labels unchanged. */
check_fn check_namespace_labels;
void check_namespace_labels(struct checker *c, const struct check_scope *at)
{
    struct causes wrong = {0}, before = {0};
    struct pod_policy policy;
    pod_policy_read(mp_path(at->object, "metadata.labels"), &policy, &wrong);
    pod_policy_read(mp_path(at->old, "metadata.labels"), &policy, &before);
    bool same = wrong.count == before.count;
    for (size_t i = 0; i < wrong.count && same; i++)
        same = strcmp(wrong.items[i].message, before.items[i].message) == 0;
    for (size_t i = 0; i < wrong.count && !same; i++)
        causes_add(c->causes, wrong.items[i].reason, wrong.items[i].field, "%s",
                   wrong.items[i].message);
    causes_free(&wrong);
    causes_free(&before);
}

check_fn check_legacy_behavior;
void check_legacy_behavior(struct checker *c, const struct check_scope *at)
{
    static const char field[] = "metadata.labels[" LEGACY_BEHAVIOR_LABEL "]";
    struct mp setting = mp_get(mp_path(at->object, "metadata.labels"), LEGACY_BEHAVIOR_LABEL);
    if (setting.type == MP_END) return;
    if (!mp_is(mp_path(at->object, "metadata.name"), LEGACY_BEHAVIOR_NAMESPACE))
        check_forbidden(c, field,
                        "this setting is for the whole cluster: put it on the "
                        "namespace " LEGACY_BEHAVIOR_NAMESPACE);
    else if (!mp_is(setting, LEGACY_BEHAVIOR_ENABLED) && !mp_is(setting, LEGACY_BEHAVIOR_DISABLED))
        check_invalid(c, field, setting,
                      "must be " LEGACY_BEHAVIOR_ENABLED " or " LEGACY_BEHAVIOR_DISABLED);
}

/* Once a namespace exists, only the `finalize` subresource changes spec.finalizers, so other updates skip this
 * check. */
check_fn check_namespace_finalizers;
void check_namespace_finalizers(struct checker *c, const struct check_scope *at)
{
    bool finalizes = c->subresource && strcmp(c->subresource, "finalize") == 0;
    unsigned i = 0;
    if (check_is_update(c) && !finalizes) return;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        mem_auto char *item = mem_printf("finalizers[%u]", i);
        const char *wrong = name_check_finalizer(mp_str(it.value));
        if (wrong) check_invalid(c, finalizes ? item : "finalizers", it.value, wrong);
    }
}

check_fn check_namespace_phase;
void check_namespace_phase(struct checker *c, const struct check_scope *at)
{
    bool deleted = mp_path(c->old_root, "metadata.deletionTimestamp").type == MP_STR;
    struct str phase = check_empty(at->value) ? STR("Active") : mp_str(at->value);
    if (!check_writes_status(c) || str_is(phase, deleted ? "Terminating" : "Active")) return;
    check_invalid_str(c, "Phase", phase,
                      deleted ? "may only be 'Terminating' if `deletionTimestamp` is not empty"
                              : "may only be 'Active' if `deletionTimestamp` is empty");
}

/* Among other rules, an APIService must be named "VERSION.GROUP". */
check_fn check_api_service;
void check_api_service(struct checker *c, const struct check_scope *at)
{
    struct mp spec = check_get(at, "spec"), service = mp_get(spec, "service");
    struct mp name = mp_path(at->object, "metadata.name"),
              insecure = mp_get(spec, "insecureSkipTLSVerify");
    struct str version = mp_str(mp_get(spec, "version")), group = mp_str(mp_get(spec, "group"));
    mem_auto char *wanted = mem_printf("%.*s.%.*s", STR_ARGS(version), STR_ARGS(group));
    mem_auto char *why = mem_printf("must be `spec.version+\".\"+spec.group`: \"%s\"", wanted);
    if (!mp_is(name, wanted)) check_invalid(c, "metadata.name", name, why);
    if (!group.n && !str_is(version, "v1"))
        check_required(c, "spec.group",
                       "only v1 may have an empty group and it better be legacy kube");
    if (service.type == MP_END && !check_empty(mp_get(spec, "caBundle")))
        check_invalid_str(c, "spec.caBundle", STR(""), "local APIServices may not have a caBundle");
    if (!mp_bool(insecure, false)) return;
    if (service.type == MP_END)
        check_invalid(c, "spec.insecureSkipTLSVerify", insecure,
                      "local APIServices may not have insecureSkipTLSVerify");
    else if (!check_empty(mp_get(spec, "caBundle")))
        check_invalid(c, "spec.insecureSkipTLSVerify", insecure,
                      "may not be true if caBundle is present");
}

/* An Event must be in the namespace of its involved object. If that object is cluster-scoped, the Event must be in
 * `default`. An Event with an eventTime has a looser rule: it may be in any namespace if the object is namespaced, and
 * in `default` or `kube-system` otherwise. */
check_fn check_event;
void check_event(struct checker *c, const struct check_scope *at)
{
    struct str ns = mp_str(mp_path(at->object, "metadata.namespace"));
    struct mp involved_ns = mp_path(at->object, "involvedObject.namespace");
    struct str where = mp_str(involved_ns);
    bool has_event_time = check_get(at, "eventTime").type != MP_END;
    bool good = has_event_time ? where.n || str_is(ns, "default") || str_is(ns, "kube-system")
                               : str_eq(ns, where.n ? where : STR("default"));
    if (ns.n && !good)
        check_invalid(c, "involvedObject.namespace", involved_ns, "does not match event.namespace");
}

/* Checks the additional rules for new-style Events, which are those with an eventTime. They must name their reporter,
 * action and reason, and the lengths of their fields are limited. */
check_fn check_new_event;
void check_new_event(struct checker *c, const struct check_scope *at)
{
    bool is_core = !str_starts(mp_str(check_get(at, "apiVersion")), "events.k8s.io/");
    const char *reporter = is_core ? "reportingComponent" : "reportingController";
    const struct {
        const char *field, *reported_as;
        size_t max_length;
    } needed[] = {
        {.field = "reportingComponent", .reported_as = reporter, .max_length = 0},
        {.field = "reportingInstance", .reported_as = "reportingInstance", .max_length = 128},
        {.field = "action", .reported_as = "action", .max_length = 128},
        {.field = "reason", .reported_as = "reason", .max_length = 128}};
    enum { MESSAGE_MAX = 1024 };
    if (check_get(at, "eventTime").type == MP_END) return;
    if (mp_str(check_get(at, "message")).n > MESSAGE_MAX)
        check_invalid_str(c, "message", STR(""), "can have at most 1024 characters");
    for (size_t i = 0; i < COUNT_OF(needed); i++) {
        struct mp value = check_get(at, needed[i].field);
        size_t n = mp_str(value).n, max_length = needed[i].max_length;
        const char *wrong = max_length ? NULL : name_check_qualified(mp_str(value));
        if (!n) check_required(c, needed[i].reported_as, NULL);
        if (max_length && n > max_length)
            check_invalid_str(c, needed[i].reported_as, STR(""), "can have at most 128 characters");
        if (wrong) check_invalid(c, needed[i].reported_as, value, wrong);
    }
}
