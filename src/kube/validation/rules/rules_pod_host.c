/* Validation rules for a pod's hostUsers, hostnameOverride and os fields. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/object/containers.h"

void check_each_container(struct checker *c, struct mp spec, container_visit *visit, void *ctx)
{
    pod_each_container_in(it, spec, CONTAINERS_ALL) {
        mem_auto char *where = mem_printf("%s[%u]", it.field, it.index);
        visit(c, where, it.value, ctx);
    }
}

/* --- hostUsers --- */

static void host_no_devices(struct checker *c, const char *where, struct mp container, void *ctx)
{
    mem_auto char *sub = mem_printf("%s.volumeDevices", where);
    (void)ctx;
    if (!check_empty(mp_get(container, "volumeDevices")))
        check_forbidden(c, sub, "when `hostUsers` is false");
}

static void host_users(struct checker *c, struct mp spec)
{
    static const char *const shared[][2] = {
        {"hostNetwork", "hostNetwork"}, {"hostPID", "HostPID"}, {"hostIPC", "HostIPC"}};
    if (mp_bool(mp_get(spec, "hostUsers"), true)) return;
    for (size_t i = 0; i < COUNT_OF(shared); i++)
        if (mp_bool(mp_get(spec, shared[i][0]), false))
            check_forbidden(c, shared[i][1], "when `hostUsers` is false");
    check_each_container(c, spec, host_no_devices, NULL);
}

/* --- hostnameOverride --- */

static void host_name(struct checker *c, struct mp spec)
{
    enum { HOST_NAME_MAX_BYTES = 64 };
    static const char field[] = "hostnameOverride";
    struct mp name = mp_get(spec, field);
    const char *wrong = name_check_dns_subdomain(mp_str(name));
    if (name.type == MP_END) return;
    if (mp_bool(mp_get(spec, "setHostnameAsFQDN"), false))
        check_forbidden(c, field, "may not be specified when setHostnameAsFQDN is true");
    if (mp_bool(mp_get(spec, "hostNetwork"), false))
        check_forbidden(c, field, "may not be specified when hostNetwork is true");
    if (mp_str(name).n > HOST_NAME_MAX_BYTES)
        check_add(c, "FieldValueTooLong", field, "Too long: may not be more than %d bytes",
                  HOST_NAME_MAX_BYTES);
    if (wrong) check_invalid(c, field, name, wrong);
}

check_fn check_pod_host;
void check_pod_host(struct checker *c, const struct check_scope *at)
{
    host_users(c, at->object);
    host_name(c, at->object);
}

/* --- operating system --- */

static void os_no_windows_options(struct checker *c, const char *where, struct mp container,
                                  void *ctx)
{
    mem_auto char *sub = mem_printf("%s.securityContext.windowsOptions", where);
    (void)ctx;
    if (mp_path(container, "securityContext.windowsOptions").type != MP_END)
        check_forbidden(c, sub, "windows options cannot be set for a linux pod");
}

/* Returns whether a field is unset. For hostPID and hostIPC, false counts as unset. */
static bool os_is_unset(const char *field, struct mp v)
{
    bool plain = !strcmp(field, "hostPID") || !strcmp(field, "hostIPC");
    return v.type == MP_END || (plain && !mp_bool(v, true));
}

/* Reports each of `fields` that is set in `object` as forbidden in a Windows pod. `where` is the object's path followed
 * by a dot, or "". */
static void os_not_windows(struct checker *c, const char *where, struct mp object,
                           const char *const *fields)
{
    for (; *fields; fields++) {
        mem_auto char *sub = mem_printf("%s%s", where, *fields);
        if (!os_is_unset(*fields, mp_get(object, *fields)))
            check_forbidden(c, sub, "cannot be set for a windows pod");
    }
}

static void os_linux_container(struct checker *c, const char *where, struct mp container, void *ctx)
{
    static const char *const fields[] = {"appArmorProfile",
                                         "seLinuxOptions",
                                         "seccompProfile",
                                         "capabilities",
                                         "readOnlyRootFilesystem",
                                         "privileged",
                                         "allowPrivilegeEscalation",
                                         "procMount",
                                         "runAsUser",
                                         "runAsGroup",
                                         NULL};
    mem_auto char *context = mem_printf("%s.securityContext.", where);
    (void)ctx;
    os_not_windows(c, context, mp_get(container, "securityContext"), fields);
}

static void os_windows(struct checker *c, struct mp spec)
{
    static const char *const of_pod[] = {"hostUsers", "hostPID", "hostIPC", "shareProcessNamespace",
                                         NULL};
    static const char *const of_context[] = {"appArmorProfile",     "seLinuxOptions",
                                             "seccompProfile",      "fsGroup",
                                             "fsGroupChangePolicy", "sysctls",
                                             "runAsUser",           "runAsGroup",
                                             "supplementalGroups",  "supplementalGroupsPolicy",
                                             "seLinuxChangePolicy", NULL};
    os_not_windows(c, "", spec, of_pod);
    os_not_windows(c, "securityContext.", mp_get(spec, "securityContext"), of_context);
    check_each_container(c, spec, os_linux_container, NULL);
}

check_fn check_pod_os;
void check_pod_os(struct checker *c, const struct check_scope *at)
{
    static const char *const systems[] = {"linux", "windows", NULL};
    struct mp os = check_get(at, "os");
    struct str name = mp_str(mp_get(os, "name"));
    if (os.type == MP_END) return;
    if (!name.n) {
        check_required(c, "os.name", NULL);
    } else if (!check_among(name, systems)) {
        check_unsupported(c, "os", name, systems);
    } else if (str_is(name, "windows")) {
        os_windows(c, at->object);
    } else {
        if (mp_path(at->object, "securityContext.windowsOptions").type != MP_END)
            check_forbidden(c, "securityContext.windowsOptions",
                            "windows options cannot be set for a linux pod");
        check_each_container(c, at->object, os_no_windows_options, NULL);
    }
}
