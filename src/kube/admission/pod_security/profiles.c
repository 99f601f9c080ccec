/* Checks AppArmor and seccomp profiles, both in securityContext fields and in the annotations that preceded them. */
#include "kube/admission/pod_security/violation.h"
#include "proto/object/containers.h"

struct profiles {
    /* The forbidden profile types that were found, the containers that set them, and the containers that set no
     * profile. */
    struct texts values, setters, silent;
    bool pod_is_wrong, pod_is_set;
};

static bool profile_is_safe(struct str type)
{
    return str_is(type, "RuntimeDefault") || str_is(type, "Localhost");
}

static void find_profiles(struct pod_check *c, const char *field, struct profiles *p)
{
    struct mp of_pod = mp_get(mp_get(c->spec, "securityContext"), field);
    struct str type = mp_str(mp_get(of_pod, "type"));
    p->pod_is_set = of_pod.type == MP_MAP && profile_is_safe(type);
    p->pod_is_wrong = of_pod.type == MP_MAP && !p->pod_is_set;
    if (p->pod_is_wrong) texts_add(&p->values, type);
    pod_each_container_in(it, c->spec, CONTAINERS_ALL) {
        struct mp own = mp_get(mp_get(it.value, "securityContext"), field);
        struct str name = mp_str(mp_get(it.value, "name"));
        type = mp_str(mp_get(own, "type"));
        if (own.type != MP_MAP) {
            texts_add(&p->silent, name);
        } else if (!profile_is_safe(type)) {
            texts_add(&p->values, type);
            texts_add(&p->setters, name);
        }
    }
    texts_sort(&p->values);
}

static void free_profiles(struct profiles *p)
{
    texts_free(&p->values);
    texts_free(&p->setters);
    texts_free(&p->silent);
}

/* Adds every annotation that has this prefix and a forbidden value to `out`, formatted as key="value". */
static void add_annotations(struct pod_check *c, const char *prefix,
                            bool (*is_safe)(struct str value), struct texts *out)
{
    struct buf text buf_auto = BUF_INIT;
    mp_each(it, mp_get(c->metadata, "annotations")) {
        struct str value = mp_str(it.value);
        if (!str_starts(it.key, prefix) || is_safe(value)) continue;
        buf_clear(&text);
        buf_printf(&text, "%.*s=\"%.*s\"", STR_ARGS(it.key), STR_ARGS(value));
        texts_add_copy(out, buf_str(&text));
    }
    texts_sort(out);
}

static bool apparmor_is_safe(struct str value)
{
    return !value.n || str_is(value, "runtime/default") || str_starts(value, "localhost/");
}

bool breaks_apparmor(struct pod_check *c)
{
    struct profiles p = {0};
    texts_auto struct texts annotations = {0};
    find_profiles(c, "appArmorProfile", &p);
    add_annotations(c, "container.apparmor.security.beta.kubernetes.io/", apparmor_is_safe,
                    &annotations);
    for (size_t i = 0; i < annotations.count; i++) texts_add(&p.values, annotations.items[i]);
    bool fields = p.pod_is_wrong || p.setters.count, wrong = fields || annotations.count;
    c->reason = plural(p.values.count, "forbidden AppArmor profile", "forbidden AppArmor profiles");
    if (wrong) {
        texts_put_setters(p.pod_is_wrong, &p.setters, &c->detail);
        if (fields && annotations.count) buf_puts(&c->detail, " and ");
        if (annotations.count)
            buf_puts(&c->detail, plural(annotations.count, "annotation", "annotations"));
        buf_puts(&c->detail, " must not set AppArmor profile type to ");
        texts_put(&p.values, &c->detail);
    }
    free_profiles(&p);
    return wrong;
}

static bool seccomp_is_safe(struct str value)
{
    return str_is(value, "runtime/default") || str_is(value, "docker/default") ||
           str_starts(value, "localhost/");
}

/* Checks the seccomp annotations, which apply to standards from before the seccompProfile field existed (v1.19). */
static bool seccomp_annotations(struct pod_check *c)
{
    texts_auto struct texts found = {0};
    add_annotations(c, "seccomp.security.alpha.kubernetes.io/pod", seccomp_is_safe, &found);
    add_annotations(c, "container.seccomp.security.alpha.kubernetes.io/", seccomp_is_safe, &found);
    if (!found.count) return false;
    buf_printf(&c->detail, "forbidden %s ", plural(found.count, "annotation", "annotations"));
    texts_join(&found, &c->detail);
    return true;
}

static bool seccomp_fields(struct pod_check *c, bool must_be_set)
{
    struct profiles p = {0};
    find_profiles(c, "seccompProfile", &p);
    bool wrong = p.pod_is_wrong || p.setters.count;
    bool missing = must_be_set && !p.pod_is_set && p.silent.count;
    if (wrong) {
        texts_put_setters(p.pod_is_wrong, &p.setters, &c->detail);
        buf_puts(&c->detail, " must not set securityContext.seccompProfile.type to ");
        texts_put(&p.values, &c->detail);
    } else if (missing) {
        buf_puts(&c->detail, "pod or ");
        texts_put_containers(&p.silent, &c->detail);
        buf_puts(&c->detail,
                 " must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
                 "\"Localhost\"");
    }
    free_profiles(&p);
    return wrong || missing;
}

bool breaks_seccomp(struct pod_check *c)
{
    c->reason = "seccompProfile";
    return c->version < 19 ? seccomp_annotations(c) : seccomp_fields(c, false);
}

bool breaks_strict_seccomp(struct pod_check *c)
{
    c->reason = "seccompProfile";
    return seccomp_fields(c, true);
}
