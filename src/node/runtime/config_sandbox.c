#include "node/runtime/config_internal.h"

#include "base/mem.h"
#include "proto/node/node_features.h"
#include "proto/object/containers.h"
#include "proto/object/pod.h"

void *config_copy(struct arena *arena, const void *from, size_t size)
{
    return memcpy(arena_alloc(arena, size), from, size);
}

void *config_more(struct arena *arena, void *items, size_t count, size_t size)
{
    /* The capacity is always `count` rounded up to a power of two, so any other count leaves space for one more
     * item. */
    if (count & (count - 1)) return items;
    void *grown = arena_alloc(arena, (count ? 2 * count : 1) * size);
    if (count) memcpy(grown, items, count * size);
    return grown;
}

Cri__Entry *config_entry(struct arena *arena, struct str key, struct str value)
{
    Cri__Entry *entry = CONFIG_NEW(arena, Cri__Entry, CRI__ENTRY__INIT);
    entry->key = arena_text(arena, key);
    entry->value = arena_text(arena, value);
    return entry;
}

Cri__Int64 *config_int(struct arena *arena, struct mp value)
{
    if (value.type != MP_INT) return NULL;
    Cri__Int64 *number = CONFIG_NEW(arena, Cri__Int64, CRI__INT64__INIT);
    number->value = value.i;
    return number;
}

/* --- sysctls --- */

/* Normalizes a sysctl name, since "net/ipv4/x" is another way to write "net.ipv4.x". Whichever of '.' and '/' occurs
 * first is the separator. */
static char *sysctl_name(struct arena *arena, struct str name)
{
    char *text = arena_text(arena, name);
    if (text[strcspn(text, "./")] != '/') return text;
    for (char *p = text; *p; p++) *p = *p == '/' ? '.' : *p == '.' ? '/' : *p;
    return text;
}

static int sysctl_check(const char *name, bool host_network, bool host_ipc, struct error *err)
{
    /* These sysctls cannot affect other pods. The first belongs to the IPC namespace, the rest to the network
     * namespace. */
    static const char *const safe[] = {
        "kernel.shm_rmid_forced",
        "net.ipv4.ip_local_port_range",
        "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range",
        "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_wmem",
    };
    for (size_t i = 0; i < COUNT_OF(safe); i++) {
        if (strcmp(name, safe[i]) != 0) continue;
        if (!(i == 0 ? host_ipc : host_network)) return 0;
        return error_set(err, E_DENIED, "forbidden sysctl: \"%s\" not allowed with host %s enabled",
                         name, i == 0 ? "IPC" : "Net");
    }
    return error_set(err, E_DENIED, "forbidden sysctl: \"%s\" not allowlisted", name);
}

int pod_sysctls_check(struct mp spec, struct error *err)
{
    struct arena *arena = arena_new();
    bool host_network = mp_bool(mp_get(spec, "hostNetwork"), false);
    bool host_ipc = mp_bool(mp_get(spec, "hostIPC"), false);
    int rc = 0;
    for (struct mp_iter it = mp_items(mp_path(spec, "securityContext.sysctls"));
         rc == 0 && mp_iter_next(&it);)
        rc = sysctl_check(sysctl_name(arena, mp_str(mp_get(it.value, "name"))), host_network,
                          host_ipc, err);
    arena_free(arena);
    return rc;
}

/* --- ports --- */

static bool is_mapped(const Cri__SandboxConfig *config, const Cri__PortMapping *port)
{
    for (size_t i = 0; i < config->n_port_mappings; i++) {
        const Cri__PortMapping *other = config->port_mappings[i];
        if (other->protocol == port->protocol && other->host_port == port->host_port &&
            other->container_port == port->container_port && !strcmp(other->host_ip, port->host_ip))
            return true;
    }
    return false;
}

static void add_ports(struct arena *arena, struct mp container, Cri__SandboxConfig *config)
{
    mp_each(it, mp_get(container, "ports")) {
        struct mp protocol = mp_get(it.value, "protocol");
        int64_t host_port = mp_i64(mp_get(it.value, "hostPort"), 0);
        if (host_port <= 0) continue;
        Cri__PortMapping *port = CONFIG_NEW(arena, Cri__PortMapping, CRI__PORT_MAPPING__INIT);
        port->protocol = mp_is(protocol, "UDP")    ? CRI__PROTOCOL__PROTOCOL_UDP
                         : mp_is(protocol, "SCTP") ? CRI__PROTOCOL__PROTOCOL_SCTP
                                                   : CRI__PROTOCOL__PROTOCOL_TCP;
        port->host_port = (int32_t)host_port;
        port->container_port = (int32_t)mp_i64(mp_get(it.value, "containerPort"), 0);
        port->host_ip = arena_text(arena, mp_str(mp_get(it.value, "hostIP")));
        if (!is_mapped(config, port)) CONFIG_ADD(arena, config, port_mappings, port);
    }
}

/* With hostNetwork, no ports are mapped, because the containers listen on the node's ports directly. */
static void add_all_ports(struct arena *arena, struct mp spec, Cri__SandboxConfig *config)
{
    if (mp_bool(mp_get(spec, "hostNetwork"), false)) return;
    mp_each(it, mp_get(spec, "containers")) add_ports(arena, it.value, config);
    mp_each(it, mp_get(spec, "initContainers"))
        if (container_is_sidecar(it.value)) add_ports(arena, it.value, config);
}

/* --- security --- */

static bool any_is_privileged(struct mp spec)
{
    pod_each_container_in(it, spec, CONTAINERS_ALL)
        if (mp_bool(mp_path(it.value, "securityContext.privileged"), false)) return true;
    return false;
}

static Cri__SandboxSecurityContext *sandbox_security(const struct sandbox_plan *plan,
                                                     struct arena *arena)
{
    struct mp spec = mp_get(plan->pod->body, "spec"), own = mp_get(spec, "securityContext");
    Cri__SandboxSecurityContext *s =
        CONFIG_NEW(arena, Cri__SandboxSecurityContext, CRI__SANDBOX_SECURITY_CONTEXT__INIT);
    s->namespace_options = config_namespaces(spec, plan->sandbox.first_id, arena);
    s->privileged = any_is_privileged(spec);
    s->run_as_user = config_int(arena, mp_get(own, "runAsUser"));
    /* Runtimes reject a group without a user. */
    if (s->run_as_user) s->run_as_group = config_int(arena, mp_get(own, "runAsGroup"));
    if (plan->node->selinux)
        s->selinux_options = config_selinux(mp_get(own, "seLinuxOptions"), arena);
    s->supplemental_groups = config_groups(spec, arena, &s->n_supplemental_groups);
    s->supplemental_groups_policy = config_groups_policy(spec);
    /* The default profile is enough for the sandbox's pause process, whatever profiles the containers use. */
    s->seccomp = CONFIG_NEW(arena, Cri__SecurityProfile, CRI__SECURITY_PROFILE__INIT);
    s->seccomp->profile_type = CRI__PROFILE_TYPE__PROFILE_RUNTIME_DEFAULT;
    return s;
}

static Cri__SandboxLinux *sandbox_linux(const struct sandbox_plan *plan, struct arena *arena)
{
    Cri__SandboxLinux *l = CONFIG_NEW(arena, Cri__SandboxLinux, CRI__SANDBOX_LINUX__INIT);
    struct mp sysctls = mp_path(plan->pod->body, "spec.securityContext.sysctls");
    l->cgroup_parent = arena_text(arena, str_of(plan->cgroup_parent));
    l->security_context = sandbox_security(plan, arena);
    mp_each(it, sysctls) {
        const char *name = sysctl_name(arena, mp_str(mp_get(it.value, "name")));
        struct str value = mp_str(mp_get(it.value, "value"));
        CONFIG_ADD(arena, l, sysctls, config_entry(arena, str_of(name), value));
    }
    return l;
}

/* --- the sandbox --- */

/* Rejects settings of the pod that the runtime would ignore, and forbidden sysctls. */
static int check_support(struct mp spec, struct sandbox_offer offer, struct error *err)
{
    bool has_users = offer.first_id && offer.features & NODE_USER_NAMESPACES;
    if (!mp_bool(mp_get(spec, "hostUsers"), true) && !has_users)
        return error_set(err, E_UNSUPPORTED,
                         "can't set `spec.hostUsers: false`, runtime does not support user "
                         "namespaces");
    return pod_sysctls_check(spec, err);
}

static Cri__SandboxMetadata *sandbox_metadata(const struct sandbox_plan *plan, struct arena *arena)
{
    Cri__SandboxMetadata *m = CONFIG_NEW(arena, Cri__SandboxMetadata, CRI__SANDBOX_METADATA__INIT);
    m->name = arena_text(arena, plan->pod->name);
    m->uid = arena_text(arena, plan->pod->uid);
    m->namespace_ = arena_text(arena, plan->pod->ns);
    m->attempt = plan->attempt;
    return m;
}

static void add_labels(const struct sandbox_plan *plan, struct arena *arena,
                       Cri__SandboxConfig *config)
{
    const struct pod_context *pod = plan->pod;
    struct mp labels = mp_path(pod->body, "metadata.labels");
    struct mp annotations = mp_path(pod->body, "metadata.annotations");
    mp_each(it, labels)
        if (!str_starts(it.key, "io.kubernetes.pod."))
            CONFIG_ADD(arena, config, labels, config_entry(arena, it.key, mp_str(it.value)));
    CONFIG_ADD(arena, config, labels,
               config_entry(arena, STR("io.kubernetes.pod.name"), pod->name));
    CONFIG_ADD(arena, config, labels,
               config_entry(arena, STR("io.kubernetes.pod.namespace"), pod->ns));
    CONFIG_ADD(arena, config, labels, config_entry(arena, STR("io.kubernetes.pod.uid"), pod->uid));
    mp_each(it, annotations)
        CONFIG_ADD(arena, config, annotations, config_entry(arena, it.key, mp_str(it.value)));
}

int sandbox_config_make(const struct sandbox_plan *plan, struct arena *arena,
                        Cri__SandboxConfig **out, const char **warning, struct error *err)
{
    struct mp spec = mp_get(plan->pod->body, "spec");
    struct buf buf_auto hostname = BUF_INIT, warnings = BUF_INIT;
    int rc = check_support(spec, plan->sandbox, err);
    /* With hostNetwork, the pod keeps the node's hostname, and runtimes reject any other. */
    if (rc == 0 && !mp_bool(mp_get(spec, "hostNetwork"), false))
        rc = pod_hostname(plan->pod, plan->node->cluster_domain, &hostname, err);
    if (rc < 0) return rc;
    Cri__SandboxConfig *config = CONFIG_NEW(arena, Cri__SandboxConfig, CRI__SANDBOX_CONFIG__INIT);
    config->metadata = sandbox_metadata(plan, arena);
    config->hostname = arena_text(arena, buf_str(&hostname));
    config->log_directory = arena_text(arena, str_of(plan->log_directory));
    config->dns_config = config_dns(plan, arena, &warnings);
    config->of_linux = sandbox_linux(plan, arena);
    add_all_ports(arena, spec, config);
    add_labels(plan, arena, config);
    *warning = warnings.len ? arena_text(arena, buf_str(&warnings)) : NULL;
    *out = config;
    return 0;
}
