/* Validation rules for the security context settings that depend on which Linux namespaces a pod shares with its
 * node. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"

/* Returns the pod field ("hostNetwork" or "hostIPC") that would share this sysctl's Linux namespace with the node, or
 * NULL if there is none. The name may use slashes instead of dots. */
static const char *sysctl_shared_by(struct str name)
{
    static const char *const of_ipc[] = {
        "kernel.sem", "kernel.shmall", "kernel.shmmax", "kernel.shmmni", "kernel.shm",
        "kernel.msg", "kernel.msgmax", "kernel.msgmnb", "kernel.msgmni", "kernel.shm_rmid_forced",
        NULL};
    mem_auto char *dotted = mem_strndup(name.n ? name.p : "", name.n);
    for (char *p = dotted; *p; p++)
        if (*p == '/') *p = '.';
    name = str_of(dotted);
    if (str_starts(name, "net.")) return "hostNetwork";
    return check_among(name, of_ipc) || str_starts(name, "fs.mqueue.") ? "hostIPC" : NULL;
}

static void privileges_sysctls(struct checker *c, const struct check_scope *at)
{
    struct mp sysctls = mp_get(check_get(at, "securityContext"), "sysctls");
    unsigned i = 0;
    for (struct mp_iter it = mp_items(sysctls); mp_iter_next(&it); i++) {
        struct mp name = mp_get(it.value, "name");
        const char *field = sysctl_shared_by(mp_str(name));
        if (!field || !mp_bool(check_get(at, field), false)) continue;
        mem_auto char *sub = mem_printf("securityContext.sysctls[%u].name", i);
        mem_auto char *why = mem_printf("may not be specified when '%s' is true", field);
        check_invalid(c, sub, name, why);
    }
}

struct host_processes {
    struct mp of_pod;
    unsigned containers, on_host;
};

static void count_host_process(struct checker *c, const char *where, struct mp container, void *ctx)
{
    struct host_processes *h = ctx;
    struct mp own = mp_path(container, "securityContext.windowsOptions.hostProcess");
    h->containers++;
    h->on_host += mp_bool(own, mp_bool(h->of_pod, false));
    if (own.type != MP_BOOL || h->of_pod.type != MP_BOOL || own.b == h->of_pod.b) return;
    mem_auto char *sub = mem_printf("%s.securityContext.windowsOptions.hostProcess", where);
    mem_auto char *why =
        mem_printf("pod hostProcess value must be identical if both are specified, was %s",
                   h->of_pod.b ? "true" : "false");
    check_invalid(c, sub, own, why);
}

/* On Windows, either all containers of a pod are HostProcess containers, or none is. A pod with HostProcess containers
 * must also use the host network. */
static void privileges_host_processes(struct checker *c, const struct check_scope *at)
{
    struct host_processes h = {
        .of_pod = mp_path(check_get(at, "securityContext"), "windowsOptions.hostProcess")};
    /* A search of the bytes is faster than a visit to each container. */
    if (!memmem(at->object.raw.p, at->object.raw.n, "hostProcess", strlen("hostProcess"))) return;
    check_each_container(c, at->object, count_host_process, &h);
    if (!h.on_host) return;
    if (h.on_host != h.containers)
        check_invalid_str(c, "", STR(""),
                          "If pod contains any hostProcess containers then all containers must be "
                          "HostProcess containers");
    if (!mp_bool(check_get(at, "hostNetwork"), false))
        check_add(c, "FieldValueInvalid", "hostNetwork",
                  "Invalid value: false: hostNetwork must be true if pod contains any hostProcess "
                  "containers");
}

check_fn check_pod_privileges;
void check_pod_privileges(struct checker *c, const struct check_scope *at)
{
    privileges_sysctls(c, at);
    privileges_host_processes(c, at);
}

check_fn check_proc_mount;
void check_proc_mount(struct checker *c, const struct check_scope *at)
{
    /* The pod spec that encloses the container. */
    const struct check_scope *spec = at->outer->outer;
    if (mp_is(at->value, "Unmasked") && mp_bool(check_get(spec, "hostUsers"), true))
        check_invalid(c, "procMount", at->value, "`hostUsers` must be false to use `Unmasked`");
}
