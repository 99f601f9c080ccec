/* Validation rules that workload kinds share: the selector must match the pod template, and the restart policy must be
 * Always. */
#include "base/mem.h"
#include "kube/selector/selector.h"
#include "kube/validation/rules/rules_internal.h"

/* The error messages for each workload type. As in Kubernetes, the message about a ReplicaSet's empty selector says
 * "deployment". */
static const struct {
    const char *type, *empty, *deadline;
    /* If true, a missing selector is reported only as a mismatch with the template, and not as a required field. */
    bool optional;
} workload_texts[] = {
    {.type = "apps.v1.DaemonSetSpec",
     .empty = "empty selector is invalid for daemonset",
     .deadline = "activeDeadlineSeconds in DaemonSet is not Supported",
     .optional = true},
    {.type = "apps.v1.StatefulSetSpec",
     .empty = "empty selector is invalid for statefulset",
     .deadline = "activeDeadlineSeconds in StatefulSet is not Supported"},
    {.type = NULL,
     .empty = "empty selector is invalid for deployment",
     .deadline = "activeDeadlineSeconds in ReplicaSet is not Supported"},
};

static size_t workload_texts_of(const struct check_scope *at)
{
    size_t i = 0;
    while (workload_texts[i].type && strcmp(workload_texts[i].type, at->type->name) != 0) i++;
    return i;
}

/* Checks the pod template of a workload. A NULL `selector` is reported as not matching the template's labels. */
static void workload_template(struct checker *c, const struct selector *selector,
                              const struct check_scope *at)
{
    struct mp spec = at->object;
    static const char *const policies[] = {"Always", NULL};
    struct mp labels = mp_path(spec, "template.metadata.labels");
    struct mp pod = mp_path(spec, "template.spec"), policy = mp_get(pod, "restartPolicy");
    if (!selector || !selector_matches(selector, labels))
        check_add(c, "FieldValueInvalid", "template.metadata.labels",
                  "Invalid value: %s: `selector` does not match template `labels`",
                  labels.type == MP_MAP ? check_format_value(c, labels) : "null");
    if (!check_empty(policy) && !mp_is(policy, "Always"))
        check_unsupported(c, "template.spec.restartPolicy", mp_str(policy), policies);
    if (mp_get(pod, "activeDeadlineSeconds").type != MP_END)
        check_forbidden(c, "template.spec.activeDeadlineSeconds",
                        workload_texts[workload_texts_of(at)].deadline);
}

check_fn check_workload_spec;
void check_workload_spec(struct checker *c, const struct check_scope *at)
{
    struct mp selector_doc = check_get(at, "selector");
    struct selector *selector = NULL;
    bool empty = selector_doc.type == MP_MAP && check_empty(mp_get(selector_doc, "matchLabels")) &&
                 check_empty(mp_get(selector_doc, "matchExpressions"));
    if (check_get(at, "template").type == MP_END)
        check_required(c, "template.spec.containers", NULL);
    bool optional = workload_texts[workload_texts_of(at)].optional;
    if (selector_doc.type == MP_END && !optional) check_required(c, "selector", NULL);
    if (empty)
        check_add(c, "FieldValueInvalid", "selector", "Invalid value: {}: %s",
                  workload_texts[workload_texts_of(at)].empty);
    if (selector_doc.type != MP_MAP || !selector_from_doc(selector_doc, &selector, NULL))
        workload_template(c, selector, at);
    else if (!optional)
        check_invalid(c, "selector", selector_doc, "invalid label selector");
    selector_free(selector);
}

check_fn check_replicationcontroller_spec;
void check_replicationcontroller_spec(struct checker *c, const struct check_scope *at)
{
    struct mp map = check_get(at, "selector");
    struct selector *selector = NULL;
    if (check_empty(map) || check_get(at, "template").type == MP_END) return;
    /* An invalid selector matches no labels. */
    if (selector_from_map(map, &selector, NULL)) selector = NULL;
    workload_template(c, selector, at);
    selector_free(selector);
}

static void counts_within(struct checker *c, const struct check_scope *at, const char *field,
                          const char *most, const char *why)
{
    if (!type_field(at->type, str_of(field)) || !type_field(at->type, str_of(most))) return;
    struct mp part = check_get(at, field);
    if (mp_i64(part, 0) > mp_i64(check_get(at, most), 0)) check_invalid(c, field, part, why);
}

/* The replica counts in a status cannot be negative, a partial count such as readyReplicas cannot exceed the total, and
 * collisionCount cannot decrease. */
check_fn check_replica_counts;
void check_replica_counts(struct checker *c, const struct check_scope *at)
{
    static const char *const parts[] = {"currentReplicas", "updatedReplicas",
                                        "fullyLabeledReplicas", "readyReplicas",
                                        "availableReplicas"};
    if (!check_writes_status(c)) return; /* Other writes do not change the status. */
    int64_t collisions = mp_i64(mp_get(at->object, "collisionCount"), 0);
    if (collisions < mp_i64(mp_get(at->old, "collisionCount"), 0))
        check_add(c, "FieldValueInvalid", "collisionCount",
                  "Invalid value: %lld: cannot be decremented", (long long)collisions);
    for (unsigned i = 0; i < at->type->field_count; i++)
        if (mp_i64(at->values[i], 0) < 0)
            check_invalid(c, at->type->fields[i].name, at->values[i],
                          "must be greater than or equal to 0");
    for (size_t i = 0; i < COUNT_OF(parts); i++)
        counts_within(c, at, parts[i], "replicas", "cannot be greater than status.replicas");
    counts_within(c, at, "availableReplicas", "readyReplicas",
                  "cannot be greater than readyReplicas");
}

/* Checks the labels and annotations of a pod template. As in Kubernetes, the field paths in the errors omit
 * "metadata". */
check_fn check_template_metadata;
void check_template_metadata(struct checker *c, const struct check_scope *at)
{
    check_labels(c, "labels", mp_get(at->value, "labels"));
    check_annotations(c, mp_get(at->value, "annotations"));
    check_pod_specific_annotations(c, "annotations", at->object);
}

check_fn check_revision_data;
void check_revision_data(struct checker *c, const struct check_scope *at)
{
    if (at->value.type == MP_END || at->value.type == MP_NIL)
        check_required(c, "data", "data is mandatory");
    else if (at->value.type != MP_MAP)
        check_required(c, "data", "data must be a valid JSON object");
}
