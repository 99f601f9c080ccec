/* The checks that the restricted Pod Security Standard adds to baseline. They leave a pod no way to become root. */
#include "kube/admission/pod_security/violation.h"

#include "base/mem.h"
#include "proto/object/containers.h"

bool breaks_escalation(struct pod_check *c)
{
    texts_auto struct texts names = {0};
    c->reason = "allowPrivilegeEscalation != false";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL)
        if (mp_bool(mp_path(it.value, "securityContext.allowPrivilegeEscalation"), true))
            texts_add(&names, mp_str(mp_get(it.value, "name")));
    if (!names.count) return false;
    texts_put_containers(&names, &c->detail);
    buf_puts(&c->detail, " must set securityContext.allowPrivilegeEscalation=false");
    return true;
}

static bool drops_all(struct mp capabilities)
{
    mp_each(it, mp_get(capabilities, "drop"))
        if (mp_is(it.value, "ALL")) return true;
    return false;
}

bool breaks_strict_capabilities(struct pod_check *c)
{
    texts_auto struct texts keeping = {0}, adding = {0}, added = {0};
    c->reason = "unrestricted capabilities";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL) {
        struct mp capabilities = mp_path(it.value, "securityContext.capabilities");
        struct str name = mp_str(mp_get(it.value, "name"));
        size_t before = added.count;
        if (!drops_all(capabilities)) texts_add(&keeping, name);
        mp_each(i, mp_get(capabilities, "add"))
            if (!mp_is(i.value, "NET_BIND_SERVICE")) texts_add(&added, mp_str(i.value));
        if (added.count > before) texts_add(&adding, name);
    }
    if (keeping.count) {
        texts_put_containers(&keeping, &c->detail);
        buf_puts(&c->detail, " must set securityContext.capabilities.drop=[\"ALL\"]");
    }
    if (adding.count) {
        texts_sort(&added);
        if (keeping.count) buf_puts(&c->detail, "; ");
        texts_put_containers(&adding, &c->detail);
        buf_puts(&c->detail, " must not include ");
        texts_put(&added, &c->detail);
        buf_puts(&c->detail, " in securityContext.capabilities.add");
    }
    return keeping.count || adding.count;
}

/* Returns the name of the volume's source. A volume has only one source, so it is the first field other than "name". */
static struct str volume_type(struct mp volume)
{
    mp_each(it, volume)
        if (!str_is(it.key, "name") && it.value.type == MP_MAP) return it.key;
    return STR("unknown");
}

bool breaks_volume_types(struct pod_check *c)
{
    static const char *const allowed[] = {
        "configMap", "csi",   "downwardAPI",           "emptyDir",
        "ephemeral", "image", "persistentVolumeClaim", "projected",
        "secret"};
    texts_auto struct texts names = {0}, types = {0};
    c->reason = "restricted volume types";
    mp_each(it, mp_get(c->spec, "volumes")) {
        bool good = false;
        for (size_t i = 0; i < COUNT_OF(allowed); i++)
            good |= mp_get(it.value, allowed[i]).type == MP_MAP;
        if (good) continue;
        texts_add(&names, mp_str(mp_get(it.value, "name")));
        texts_add(&types, volume_type(it.value));
    }
    if (!names.count) return false;
    texts_sort(&types);
    buf_puts(&c->detail, plural(names.count, "volume ", "volumes "));
    texts_put(&names, &c->detail);
    buf_puts(&c->detail, plural(names.count, " uses ", " use "));
    buf_puts(&c->detail,
             plural(types.count, "restricted volume type ", "restricted volume types "));
    texts_put(&types, &c->detail);
    return true;
}

/* Root inside the pod's own user namespace has no privileges on the node. */
static bool root_is_harmless(const struct pod_check *c)
{
    return c->version >= 35 && !mp_bool(mp_get(c->spec, "hostUsers"), true);
}

bool breaks_non_root(struct pod_check *c)
{
    static const char field[] = "securityContext.runAsNonRoot";
    texts_auto struct texts wrong = {0}, silent = {0};
    struct mp of_pod = mp_path(c->spec, field);
    bool pod = of_pod.type == MP_BOOL && !of_pod.b;
    c->reason = "runAsNonRoot != true";
    if (root_is_harmless(c)) return false;
    pod_each_container_in(it, c->spec, CONTAINERS_ALL) {
        struct mp own = mp_path(it.value, field);
        struct str name = mp_str(mp_get(it.value, "name"));
        if (own.type == MP_BOOL && !own.b) texts_add(&wrong, name);
        if (own.type != MP_BOOL && !mp_bool(of_pod, false)) texts_add(&silent, name);
    }
    if (pod || wrong.count) {
        texts_put_setters(pod, &wrong, &c->detail);
        buf_printf(&c->detail, " must not set %s=false", field);
    } else if (silent.count) {
        buf_puts(&c->detail, "pod or ");
        texts_put_containers(&silent, &c->detail);
        buf_printf(&c->detail, " must set %s=true", field);
    }
    return c->detail.len > 0;
}

static bool runs_as_root(struct mp of)
{
    struct mp user = mp_path(of, "securityContext.runAsUser");
    return user.type != MP_END && user.type != MP_NIL && mp_i64(user, 1) == 0;
}

bool breaks_root_user(struct pod_check *c)
{
    texts_auto struct texts names = {0};
    bool pod = runs_as_root(c->spec);
    c->reason = "runAsUser=0";
    if (root_is_harmless(c)) return false;
    pod_each_container_in(it, c->spec, CONTAINERS_ALL)
        if (runs_as_root(it.value)) texts_add(&names, mp_str(mp_get(it.value, "name")));
    if (!pod && !names.count) return false;
    texts_put_setters(pod, &names, &c->detail);
    buf_puts(&c->detail, " must not set runAsUser=0");
    return true;
}
