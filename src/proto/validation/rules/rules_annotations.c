/* Annotations of pods and pod templates that change how a node runs the pod: seccomp, AppArmor and
 * mirror pods. */
#include "proto/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/defaults/seccomp.h"

#define MIRROR   "kubernetes.io/config.mirror"
#define APPARMOR APPARMOR_CONTAINER_PREFIX

static bool is_plain_profile(struct str profile)
{
    return str_is(profile, "runtime/default") || str_is(profile, "unconfined");
}

static bool has_container(struct mp spec, struct str name)
{
    static const char *const lists[] = {"initContainers", "containers", "ephemeralContainers"};
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        for (struct mp_iter it = mp_items(mp_get(spec, lists[i])); mp_iter_next(&it);)
            if (str_eq(mp_str(mp_get(it.value, "name")), name)) return true;
    return false;
}

static void check_apparmor(struct checker *c, const char *sub, struct str container,
                           struct str profile, struct mp spec)
{
    if (!has_container(spec, container))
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
    for (struct mp_iter it = mp_items(mp_path(pod, "metadata.annotations")); mp_iter_next(&it);) {
        struct str key = it.key, value = mp_str(it.value);
        if (!key.p) continue; /* an array has no keys */
        mem_auto char *item = mem_printf("%s[%.*s]", where, STR_ARGS(key));
        if (str_is(key, MIRROR) && check_empty(mp_get(spec, "nodeName"))) {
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

/* A profile that is set both as an annotation and as a field must be the same in both. */
struct profile_check {
    const char *field, *name, *prefix; /* in a security context, in messages, of annotations */
    struct mp annotations;
    struct mp of_pod; /* the profile of containers without one */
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
    check_profile_match(c, p, in_spec, own.type == MP_MAP ? own : p->of_pod,
                        mp_get(p->annotations, key));
}

static void check_new_pod(struct checker *c, struct mp annotations, struct mp spec)
{
    struct mp context = mp_get(spec, "securityContext");
    struct profile_check seccomp = {
        "seccompProfile", "seccomp", SECCOMP_CONTAINER_PREFIX, annotations, {0}};
    struct profile_check apparmor = {"appArmorProfile", "apparmor", APPARMOR, annotations,
                                     mp_get(context, "appArmorProfile")};
    check_profile_match(c, &seccomp, "spec", mp_get(context, "seccompProfile"),
                        mp_get(annotations, SECCOMP_POD_ANNOTATION));
    check_each_container(c, spec, check_container_profile, &seccomp);
    check_each_container(c, spec, check_container_profile, &apparmor);
}

static void check_immutable_annotations(struct checker *c, struct mp annotations,
                                        struct mp other_annotations, const char *verb)
{
    for (struct mp_iter it = mp_items(annotations); mp_iter_next(&it);) {
        struct mp other = mp_get_str(other_annotations, it.key);
        bool mirror = str_is(it.key, MIRROR);
        if (!mirror && !str_starts(it.key, APPARMOR)) continue;
        if (*verb == 'a' ? other.type != MP_END : mp_same(it.value, other)) continue;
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
        check_new_pod(c, annotations, check_get(at, "spec"));
    }
}
