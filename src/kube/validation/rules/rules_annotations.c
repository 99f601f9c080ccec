/* Validation rules for the annotations of pods and pod templates that have a special meaning: seccomp and AppArmor
 * profiles, mirror pods, the deletion cost and tolerations. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "kube/defaults/seccomp.h"
#include "proto/codec/json.h"
#include "proto/object/named.h"
#include "proto/object/pod.h"
#include "proto/schema/schema_prune.h"

#define DELETION_COST "controller.kubernetes.io/pod-deletion-cost"
#define TOLERATIONS   "scheduler.alpha.kubernetes.io/tolerations"
#define APPARMOR      APPARMOR_CONTAINER_PREFIX

static bool is_plain_profile(struct str profile)
{
    return str_is(profile, "runtime/default") || str_is(profile, "unconfined");
}

static void check_apparmor(struct checker *c, const char *sub, struct str container,
                           struct str profile, struct mp spec)
{
    if (named_container(spec, container).type == MP_END)
        check_invalid_str(c, sub, container, "container not found");
    if (!profile.n || is_plain_profile(profile) || str_starts(profile, SECCOMP_LOCAL_PREFIX))
        return;
    mem_auto char *why = mem_printf("invalid AppArmor profile name: %s", check_quote(c, profile));
    check_invalid_str(c, sub, profile, why);
}

static void check_seccomp_annotation(struct checker *c, const char *sub, struct str annotation)
{
    const char *wrong = "must be a valid seccomp profile";
    if (is_plain_profile(annotation) || str_is(annotation, "docker/default")) return;
    if (str_starts(annotation, SECCOMP_LOCAL_PREFIX)) {
        size_t head = strlen(SECCOMP_LOCAL_PREFIX);
        annotation = (struct str){annotation.p + head, annotation.n - head};
        wrong = annotation.n ? name_check_inner_path(annotation) : NULL;
    }
    if (wrong) check_invalid_str(c, sub, annotation, wrong);
}

void check_pod_specific_annotations(struct checker *c, const char *where, struct mp pod)
{
    struct mp spec = mp_get(pod, "spec");
    mp_each(it, mp_path(pod, "metadata.annotations")) {
        struct str key = it.key, value = mp_str(it.value);
        if (!key.p) continue; /* Skip the items of an array, which have no keys. */
        bool is_reported = str_is(key, MIRROR_ANNOTATION) || str_starts(key, APPARMOR);
        mem_auto char *item = is_reported ? mem_printf("%s[%.*s]", where, STR_ARGS(key)) : NULL;
        if (str_is(key, MIRROR_ANNOTATION) && check_empty(mp_get(spec, "nodeName"))) {
            check_invalid(c, item, it.value,
                          "must set spec.nodeName if mirror pod annotation is set");
        } else if (str_is(key, SECCOMP_POD_ANNOTATION) ||
                   str_starts(key, SECCOMP_CONTAINER_PREFIX)) {
            mem_auto char *member = mem_printf("%s.%.*s", where, STR_ARGS(key));
            check_seccomp_annotation(c, member, value);
        } else if (str_starts(key, APPARMOR)) {
            struct str container = {key.p + strlen(APPARMOR), key.n - strlen(APPARMOR)};
            check_apparmor(c, item, container, value, spec);
        }
    }
}

/* The context for checking that a seccomp or AppArmor profile that is set both in an annotation and in a field is the
 * same in both. */
struct profile_check {
    /* The profile's field in a securityContext, its name in error messages, and the key prefix of its per-container
     * annotations. */
    const char *field, *name, *prefix;
    struct mp annotations;
    /* The pod-level profile, which applies to containers that do not set one. */
    struct mp of_pod;
    /* Admission copies the annotation of a pod to its container's field, which overrides the pod-level profile. */
    bool is_copied;
};

static void check_profile_match(struct checker *c, const struct profile_check *p, const char *where,
                                struct mp profile, struct mp annotation)
{
    buf_auto struct buf other = BUF_INIT;
    struct mp converted = {0};
    if (profile.type != MP_MAP || annotation.type == MP_END) return;
    if (seccomp_from_annotation(mp_str(annotation), &other)) converted = mp_read_buf(&other);
    bool same_type = mp_same(mp_get(converted, "type"), mp_get(profile, "type"));
    if (same_type &&
        mp_same(mp_get(converted, "localhostProfile"), mp_get(profile, "localhostProfile")))
        return;
    mem_auto char *sub = mem_printf("%s.securityContext.%s.%s", where, p->field,
                                    same_type ? "localhostProfile" : "type");
    mem_auto char *why = mem_printf("%s %s in annotation and field must match", p->name,
                                    same_type ? "profile" : "type");
    check_forbidden(c, sub, why);
}

static void check_container_profile(struct checker *c, const char *where, struct mp container,
                                    void *ctx)
{
    const struct profile_check *p = ctx;
    mem_auto char *key = seccomp_container_annotation(p->prefix, container);
    mem_auto char *in_spec = mem_printf("spec.%s", where);
    struct mp own = mp_get(mp_get(container, "securityContext"), p->field);
    struct mp annotation = mp_get(p->annotations, key);
    if (own.type != MP_MAP && p->is_copied && mp_str(annotation).n) return;
    check_profile_match(c, p, in_spec, own.type == MP_MAP ? own : p->of_pod, annotation);
}

static bool has_profile_annotation(struct mp annotations)
{
    mp_each(it, annotations)
        if (str_is(it.key, SECCOMP_POD_ANNOTATION) ||
            str_starts(it.key, SECCOMP_CONTAINER_PREFIX) || str_starts(it.key, APPARMOR))
            return true;
    return false;
}

static void check_profiles_match(struct checker *c, struct mp annotations, struct mp spec)
{
    if (!has_profile_annotation(annotations)) return;
    struct mp context = mp_get(spec, "securityContext");
    struct profile_check seccomp = {"seccompProfile", "seccomp", SECCOMP_CONTAINER_PREFIX,
                                    annotations,      {0},       false};
    struct profile_check apparmor = {
        "appArmorProfile",  "apparmor", APPARMOR, annotations, mp_get(context, "appArmorProfile"),
        c->kind == kind_pod};
    check_profile_match(c, &seccomp, "spec", mp_get(context, "seccompProfile"),
                        mp_get(annotations, SECCOMP_POD_ANNOTATION));
    check_each_container(c, spec, check_container_profile, &seccomp);
    check_each_container(c, spec, check_container_profile, &apparmor);
}

/* Returns whether an annotation only repeats the AppArmor profile that a securityContext field sets for the container.
 * Admission adds such annotations, so a client that replaces the pod does not know about them and may omit them. */
static bool repeats_field(struct mp spec, struct str key, struct mp annotation)
{
    static const char field[] = "securityContext.appArmorProfile";
    struct str name = {key.p + strlen(APPARMOR), key.n - strlen(APPARMOR)};
    struct mp profile = mp_path(named_container(spec, name), field);
    buf_auto struct buf text = BUF_INIT;
    if (profile.type != MP_MAP) profile = mp_path(spec, field);
    return profile.type == MP_MAP && seccomp_to_annotation(profile, &text) &&
           str_eq(buf_str(&text), mp_str(annotation));
}

static void check_immutable_annotations(struct checker *c, struct mp annotations,
                                        struct mp other_annotations, const char *verb)
{
    mp_each(it, annotations) {
        struct mp other = mp_get_str(other_annotations, it.key);
        bool mirror = str_is(it.key, MIRROR_ANNOTATION);
        if (!mirror && !str_starts(it.key, APPARMOR)) continue;
        if (*verb == 'a' ? other.type != MP_END : mp_same(it.value, other)) continue;
        if (!mirror && *verb != 'a' && other.type == MP_END &&
            repeats_field(mp_get(c->root, "spec"), it.key, it.value))
            continue;
        mem_auto char *sub = mem_printf("metadata.annotations[%.*s]", STR_ARGS(it.key));
        mem_auto char *why = mem_printf("may not %s %s", verb,
                                        mirror ? "mirror pod annotation" : "AppArmor annotations");
        check_forbidden(c, sub, why);
    }
}

check_fn check_pod_annotations;
void check_pod_annotations(struct checker *c, const struct check_scope *at)
{
    struct mp annotations = mp_path(at->object, "metadata.annotations");
    struct mp old = mp_path(at->old, "metadata.annotations");
    check_pod_specific_annotations(c, "metadata.annotations", at->object);
    if (check_is_update(c)) {
        check_immutable_annotations(c, old, annotations, "remove or update");
        check_immutable_annotations(c, annotations, old, "add");
    } else {
        check_profiles_match(c, annotations, check_get(at, "spec"));
    }
}

check_fn check_template_profiles;
void check_template_profiles(struct checker *c, const struct check_scope *at)
{
    struct mp annotations = mp_get(check_get(at, "metadata"), "annotations");
    check_profiles_match(c, annotations, check_get(at, "spec"));
}

/* Returns whether the text is a 32-bit integer without a plus sign or leading zeros. */
static bool is_deletion_cost(struct str text)
{
    int64_t cost = 0;
    return str_to_i64(text, &cost) && cost >= INT32_MIN && cost <= INT32_MAX && text.p[0] != '+' &&
           (text.p[0] != '0' || text.n == 1);
}

/* Checks the legacy annotation that holds tolerations as JSON. It predates the spec.tolerations field. */
static void check_annotated_tolerations(struct checker *c, const struct check_scope *at,
                                        const char *where, struct str text)
{
    static const char type[] = "core.v1.Toleration";
    buf_auto struct buf parsed = BUF_INIT;
    struct error err = {0};
    int rc = json_parse(text.p, text.n, &parsed, &err);
    struct mp list = rc ? (struct mp){0} : mp_read_buf(&parsed);
    unsigned i = 0;
    if (!rc && list.type != MP_ARRAY && list.type != MP_NIL)
        rc = error_set(&err, E_INVALID, "must be a list of tolerations");
    for (struct mp_iter it = mp_items(list); !rc && mp_iter_next(&it); i++) {
        buf_auto struct buf pruned = BUF_INIT;
        mem_auto char *sub = mem_printf("%s." TOLERATIONS "[%u]", where, i);
        rc = schema_prune(type_by_name(type), it.value, &pruned, NULL, &err);
        if (!rc) check_as_type(c, at, sub, type, mp_read_buf(&pruned));
    }
    if (rc) check_invalid_str(c, where, STR(TOLERATIONS), err.text);
}

/* Checks the annotations of a pod or pod template whose values have a special syntax: the tolerations and the deletion
 * cost. */
check_fn check_annotation_values;
void check_annotation_values(struct checker *c, const struct check_scope *at)
{
    struct mp annotations = mp_get(at->value, "annotations");
    struct mp cost = mp_get(annotations, DELETION_COST);
    struct str tolerations = mp_str(mp_get(annotations, TOLERATIONS));
    const char *where = at->outer ? "annotations" : "metadata.annotations";
    if (tolerations.n) check_annotated_tolerations(c, at, where, tolerations);
    if (cost.type != MP_STR || is_deletion_cost(cost.s)) return;
    mem_auto char *sub = mem_printf("%s[" DELETION_COST "]", where);
    check_invalid(c, sub, cost, "must be a 32bit integer");
}
