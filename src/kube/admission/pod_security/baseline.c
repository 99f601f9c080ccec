/* The checks of the baseline Pod Security Standard, which forbids ways of escaping a container's isolation. */
#include "kube/admission/pod_security/violation.h"

#include "base/mem.h"
#include "proto/object/containers.h"

#include <stdio.h>

static struct mp context_of(struct mp of)
{
    return mp_get(of, "securityContext");
}

static bool among(struct str text, const char *const *choices)
{
    for (; *choices; choices++)
        if (str_is(text, *choices)) return true;
    return false;
}

bool breaks_namespaces(struct pod_check *c)
{
    static const char *const fields[] = {"hostNetwork", "hostPID", "hostIPC"};
    c->reason = "host namespaces";
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        if (mp_bool(mp_get(c->spec, fields[i]), false))
            buf_printf(&c->detail, "%s%s=true", c->detail.len ? ", " : "", fields[i]);
    return c->detail.len > 0;
}

bool breaks_privileged(struct pod_check *c)
{
    texts_auto struct texts names = {0};
    c->reason = "privileged";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL)
        if (mp_bool(mp_get(context_of(it.value), "privileged"), false))
            texts_add(&names, mp_str(mp_get(it.value, "name")));
    if (!names.count) return false;
    texts_put_containers(&names, &c->detail);
    buf_puts(&c->detail, " must not set securityContext.privileged=true");
    return true;
}

bool breaks_capabilities(struct pod_check *c)
{
    static const char *const usual[] = {
        "AUDIT_WRITE",      "CHOWN",   "DAC_OVERRIDE", "FOWNER",  "FSETID", "KILL",       "MKNOD",
        "NET_BIND_SERVICE", "SETFCAP", "SETGID",       "SETPCAP", "SETUID", "SYS_CHROOT", NULL};
    texts_auto struct texts names = {0}, added = {0};
    c->reason = "non-default capabilities";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL) {
        size_t before = added.count;
        struct mp list = mp_path(it.value, "securityContext.capabilities.add");
        mp_each(i, list)
            if (!among(mp_str(i.value), usual)) texts_add(&added, mp_str(i.value));
        if (added.count > before) texts_add(&names, mp_str(mp_get(it.value, "name")));
    }
    if (!names.count) return false;
    texts_sort(&added);
    texts_put_containers(&names, &c->detail);
    buf_puts(&c->detail, " must not include ");
    texts_put(&added, &c->detail);
    buf_puts(&c->detail, " in securityContext.capabilities.add");
    return true;
}

bool breaks_host_paths(struct pod_check *c)
{
    texts_auto struct texts names = {0};
    c->reason = "hostPath volumes";
    mp_each(it, mp_get(c->spec, "volumes"))
        if (mp_get(it.value, "hostPath").type == MP_MAP)
            texts_add(&names, mp_str(mp_get(it.value, "name")));
    if (!names.count) return false;
    buf_puts(&c->detail, plural(names.count, "volume ", "volumes "));
    texts_put(&names, &c->detail);
    return true;
}

bool breaks_host_ports(struct pod_check *c)
{
    texts_auto struct texts names = {0}, ports = {0};
    char number[24];
    c->reason = "hostPort";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL) {
        size_t before = ports.count;
        mp_each(i, mp_get(it.value, "ports")) {
            int64_t port = mp_i64(mp_get(i.value, "hostPort"), 0);
            snprintf(number, sizeof number, "%lld", (long long)port);
            if (port) texts_add_copy(&ports, str_of(number));
        }
        if (ports.count > before) texts_add(&names, mp_str(mp_get(it.value, "name")));
    }
    if (!names.count) return false;
    texts_sort(&ports); /* The ports are sorted as strings, as in Kubernetes. */
    texts_put_containers(&names, &c->detail);
    buf_puts(&c->detail, plural(names.count, " uses ", " use "));
    buf_puts(&c->detail, plural(ports.count, "hostPort ", "hostPorts "));
    texts_join(&ports, &c->detail);
    return true;
}

static void add_host(struct texts *hosts, struct mp handler)
{
    static const char *const kinds[] = {"httpGet", "tcpSocket"};
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        struct str host = mp_str(mp_get(mp_get(handler, kinds[i]), "host"));
        if (host.n) texts_add(hosts, host);
    }
}

bool breaks_probe_hosts(struct pod_check *c)
{
    static const char *const handlers[] = {"livenessProbe", "readinessProbe", "startupProbe",
                                           "lifecycle.postStart", "lifecycle.preStop"};
    texts_auto struct texts names = {0}, hosts = {0};
    c->reason = "probe or lifecycle host";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL) {
        size_t before = hosts.count;
        for (size_t i = 0; i < COUNT_OF(handlers); i++)
            add_host(&hosts, mp_path(it.value, handlers[i]));
        if (hosts.count > before) texts_add(&names, mp_str(mp_get(it.value, "name")));
    }
    if (!names.count) return false;
    texts_sort(&names);
    texts_sort(&hosts);
    texts_put_containers(&names, &c->detail);
    buf_puts(&c->detail, plural(names.count, " uses ", " use "));
    buf_puts(&c->detail,
             plural(hosts.count, "probe or lifecycle host ", "probe or lifecycle hosts "));
    texts_put(&hosts, &c->detail);
    return true;
}

static bool proc_mount_differs(struct pod_check *c)
{
    texts_auto struct texts names = {0}, types = {0};
    c->reason = "procMount";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL) {
        struct mp type = mp_get(context_of(it.value), "procMount");
        if (type.type != MP_STR || str_is(type.s, "Default")) continue;
        texts_add(&types, type.s);
        texts_add(&names, mp_str(mp_get(it.value, "name")));
    }
    if (!names.count) return false;
    texts_sort(&types);
    texts_put_containers(&names, &c->detail);
    buf_puts(&c->detail, " must not set securityContext.procMount to ");
    texts_put(&types, &c->detail);
    return true;
}

bool breaks_proc_mount(struct pod_check *c)
{
    bool own_users = !mp_bool(mp_get(c->spec, "hostUsers"), true);
    return !(own_users && c->version >= 35) && proc_mount_differs(c);
}

bool breaks_strict_proc_mount(struct pod_check *c)
{
    return proc_mount_differs(c);
}

struct selinux {
    unsigned version;
    struct texts types;
    bool user, role;
};

static bool selinux_is_wrong(struct selinux *s, struct mp options)
{
    static const char *const types[] = {"container_t", "container_init_t", "container_kvm_t", NULL};
    struct str type = mp_str(mp_get(options, "type"));
    bool engine = s->version >= 31 && str_is(type, "container_engine_t");
    bool bad_type = type.n && !engine && !among(type, types);
    bool user = mp_str(mp_get(options, "user")).n > 0, role = mp_str(mp_get(options, "role")).n > 0;
    if (bad_type) texts_add(&s->types, type);
    s->user |= user;
    s->role |= role;
    return bad_type || user || role;
}

bool breaks_selinux(struct pod_check *c)
{
    struct selinux s = {.version = c->version};
    texts_auto struct texts names = {0};
    c->reason = "seLinuxOptions";
    bool pod = selinux_is_wrong(&s, mp_get(context_of(c->spec), "seLinuxOptions"));
    pod_each_container_in(it, c->spec, CONTAINERS_ALL)
        if (selinux_is_wrong(&s, mp_get(context_of(it.value), "seLinuxOptions")))
            texts_add(&names, mp_str(mp_get(it.value, "name")));
    if (pod || names.count) {
        texts_put_setters(pod, &names, &c->detail);
        buf_puts(&c->detail, " set forbidden securityContext.seLinuxOptions: ");
        texts_sort(&s.types);
        if (s.types.count) buf_puts(&c->detail, plural(s.types.count, "type ", "types "));
        texts_put(&s.types, &c->detail);
        if (s.user) buf_printf(&c->detail, "%suser may not be set", s.types.count ? "; " : "");
        if (s.role)
            buf_printf(&c->detail, "%srole may not be set", s.types.count || s.user ? "; " : "");
    }
    texts_free(&s.types);
    return pod || names.count;
}

bool breaks_sysctls(struct pod_check *c)
{
    static const struct {
        unsigned since;
        const char *name;
    } safe[] = {{.since = 0, .name = "kernel.shm_rmid_forced"},
                {.since = 0, .name = "net.ipv4.ip_local_port_range"},
                {.since = 0, .name = "net.ipv4.tcp_syncookies"},
                {.since = 0, .name = "net.ipv4.ping_group_range"},
                {.since = 0, .name = "net.ipv4.ip_unprivileged_port_start"},
                {.since = 27, .name = "net.ipv4.ip_local_reserved_ports"},
                {.since = 29, .name = "net.ipv4.tcp_keepalive_time"},
                {.since = 29, .name = "net.ipv4.tcp_fin_timeout"},
                {.since = 29, .name = "net.ipv4.tcp_keepalive_intvl"},
                {.since = 29, .name = "net.ipv4.tcp_keepalive_probes"},
                {.since = 32, .name = "net.ipv4.tcp_rmem"},
                {.since = 32, .name = "net.ipv4.tcp_wmem"}};
    c->reason = "forbidden sysctls";
    mp_each(it, mp_get(context_of(c->spec), "sysctls")) {
        struct str name = mp_str(mp_get(it.value, "name"));
        size_t i = 0;
        while (i < COUNT_OF(safe) && !(str_is(name, safe[i].name) && c->version >= safe[i].since))
            i++;
        if (i < COUNT_OF(safe)) continue;
        buf_printf(&c->detail, "%s%.*s", c->detail.len ? ", " : "", STR_ARGS(name));
    }
    return c->detail.len > 0;
}

bool breaks_host_process(struct pod_check *c)
{
    static const char field[] = "securityContext.windowsOptions.hostProcess";
    texts_auto struct texts names = {0};
    bool pod = mp_bool(mp_path(c->spec, field), false);
    c->reason = "hostProcess";
    pod_each_container_in(it, c->spec, CONTAINERS_ALL)
        if (mp_bool(mp_path(it.value, field), false))
            texts_add(&names, mp_str(mp_get(it.value, "name")));
    if (!pod && !names.count) return false;
    texts_put_setters(pod, &names, &c->detail);
    buf_printf(&c->detail, " must not set %s=true", field);
    return true;
}
