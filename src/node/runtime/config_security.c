/* Translates a container's securityContext, which sets the user that it runs as and what the kernel allows it to do. */
#include "node/runtime/config_internal.h"

#include "base/mem.h"
#include "kube/validation/checker.h"
#include "node/host/user_ids.h"

#include <ctype.h>

#define APPARMOR_ANNOTATION "container.apparmor.security.beta.kubernetes.io/"

Cri__IdMapping *config_id_mapping(uint32_t first_id, struct arena *arena)
{
    Cri__IdMapping *mapping = CONFIG_NEW(arena, Cri__IdMapping, CRI__ID_MAPPING__INIT);
    mapping->host_id = first_id;
    mapping->length = USER_IDS_PER_POD;
    return mapping;
}

Cri__NamespaceOption *config_namespaces(struct mp spec, uint32_t first_id, struct arena *arena)
{
    Cri__NamespaceOption *n = CONFIG_NEW(arena, Cri__NamespaceOption, CRI__NAMESPACE_OPTION__INIT);
    if (mp_bool(mp_get(spec, "hostNetwork"), false))
        n->network = CRI__NAMESPACE_MODE__NAMESPACE_NODE;
    if (mp_bool(mp_get(spec, "hostIPC"), false)) n->ipc = CRI__NAMESPACE_MODE__NAMESPACE_NODE;
    n->pid = mp_bool(mp_get(spec, "hostPID"), false) ? CRI__NAMESPACE_MODE__NAMESPACE_NODE
             : mp_bool(mp_get(spec, "shareProcessNamespace"), false)
                 ? CRI__NAMESPACE_MODE__NAMESPACE_POD
                 : CRI__NAMESPACE_MODE__NAMESPACE_CONTAINER;
    if (!first_id) return n;
    n->userns_options = CONFIG_NEW(arena, Cri__UserNamespace, CRI__USER_NAMESPACE__INIT);
    n->userns_options->mode = CRI__NAMESPACE_MODE__NAMESPACE_POD;
    CONFIG_ADD(arena, n->userns_options, uids, config_id_mapping(first_id, arena));
    CONFIG_ADD(arena, n->userns_options, gids, config_id_mapping(first_id, arena));
    return n;
}

Cri__GroupsPolicy config_groups_policy(struct mp spec)
{
    return mp_is(mp_path(spec, "securityContext.supplementalGroupsPolicy"), "Strict")
               ? CRI__GROUPS_POLICY__GROUPS_STRICT
               : CRI__GROUPS_POLICY__GROUPS_MERGE;
}

int64_t *config_groups(struct mp spec, struct arena *arena, size_t *count)
{
    struct mp own = mp_get(spec, "securityContext"), fs_group = mp_get(own, "fsGroup");
    struct mp more = mp_get(own, "supplementalGroups");
    int64_t *groups = arena_array(arena, int64_t, 1 + (more.type == MP_ARRAY ? more.count : 0));
    *count = 0;
    if (fs_group.type == MP_INT) groups[(*count)++] = fs_group.i;
    mp_each(it, more)
        if (it.value.type == MP_INT) groups[(*count)++] = it.value.i;
    return groups;
}

Cri__SELinuxOption *config_selinux(struct mp options, struct arena *arena)
{
    if (options.type != MP_MAP) return NULL;
    Cri__SELinuxOption *s = CONFIG_NEW(arena, Cri__SELinuxOption, CRI__SELINUX_OPTION__INIT);
    s->user = arena_text(arena, mp_str(mp_get(options, "user")));
    s->role = arena_text(arena, mp_str(mp_get(options, "role")));
    s->type = arena_text(arena, mp_str(mp_get(options, "type")));
    s->level = arena_text(arena, mp_str(mp_get(options, "level")));
    return s;
}

/* Returns a field of the container's securityContext, or of the pod's if the container does not set it. */
static struct mp setting(const struct container_plan *plan, const char *key)
{
    struct mp own = mp_get(mp_get(plan->container, "securityContext"), key);
    if (own.type != MP_END && own.type != MP_NIL) return own;
    return mp_get(mp_path(plan->pod->body, "spec.securityContext"), key);
}

/* --- users --- */

static int refuse_root(const struct container_plan *plan, struct error *err, const char *why)
{
    const struct pod_context *pod = plan->pod;
    struct str name = mp_str(mp_get(plan->container, "name"));
    return error_set(err, E_DENIED, "%s (pod: \"%.*s_%.*s(%.*s)\", container: %.*s)", why,
                     STR_ARGS(pod->name), STR_ARGS(pod->ns), STR_ARGS(pod->uid), STR_ARGS(name));
}

static int check_non_root(const struct container_plan *plan, struct error *err)
{
    struct mp user = setting(plan, "runAsUser");
    const char *image_user = plan->image_user ? plan->image_user : "";
    if (!mp_bool(setting(plan, "runAsNonRoot"), false)) return 0;
    if (user.type == MP_INT)
        return user.i ? 0 : refuse_root(plan, err, "container's runAsUser breaks non-root policy");
    if (plan->image_has_uid ? plan->image_uid == 0 : !*image_user)
        return refuse_root(plan, err, "container has runAsNonRoot and image will run as root");
    if (plan->image_has_uid) return 0;
    struct buf buf_auto why = BUF_INIT;
    buf_printf(&why,
               "container has runAsNonRoot and image has non-numeric user (%s), cannot verify user "
               "is non-root",
               image_user);
    return refuse_root(plan, err, why.data);
}

/* If the spec sets no user or group, the runtime applies those of the image. */
static void set_user(const struct container_plan *plan, struct arena *arena,
                     Cri__ContainerSecurityContext *s)
{
    s->run_as_user = config_int(arena, setting(plan, "runAsUser"));
    s->run_as_group = config_int(arena, setting(plan, "runAsGroup"));
    if (s->run_as_group && !s->run_as_user) { /* Runtimes reject a group without a user. */
        if (plan->image_user && *plan->image_user) {
            s->run_as_username = arena_text(arena, str_of(plan->image_user));
        } else {
            s->run_as_user = CONFIG_NEW(arena, Cri__Int64, CRI__INT64__INIT);
            s->run_as_user->value = plan->image_has_uid ? plan->image_uid : 0;
        }
    }
    s->supplemental_groups =
        config_groups(mp_get(plan->pod->body, "spec"), arena, &s->n_supplemental_groups);
    s->supplemental_groups_policy = config_groups_policy(mp_get(plan->pod->body, "spec"));
}

/* --- capabilities --- */

/* Returns the runtime's spelling of a capability, for example NET_RAW for CAP_NET_RAW, or NULL if it is unknown.
 * Runtimes ignore unknown names, so a container would keep a capability that the user meant to drop. */
static char *capability_name(struct arena *arena, struct str name)
{
    static const char known[] =
        " ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN "
        "DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE "
        "MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON "
        "SETFCAP SETGID SETPCAP SETUID SYS_ADMIN SYS_BOOT SYS_CHROOT SYSLOG SYS_MODULE SYS_NICE "
        "SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM ";
    struct buf buf_auto word = BUF_INIT;
    buf_putc(&word, ' ');
    for (size_t i = 0; i < name.n; i++) buf_putc(&word, (char)toupper((unsigned char)name.p[i]));
    if (!strncmp(word.data, " CAP_", 5)) {
        buf_consume(&word, 4);
        word.data[0] = ' ';
    }
    buf_putc(&word, ' ');
    if (word.len < 4 || memchr(word.data + 1, ' ', word.len - 2) || !strstr(known, word.data))
        return NULL;
    return arena_text(arena, (struct str){word.data + 1, word.len - 2});
}

static int set_capabilities(const struct container_plan *plan, struct arena *arena,
                            Cri__ContainerSecurityContext *s, struct error *err)
{
    struct mp own = mp_path(plan->container, "securityContext.capabilities");
    if (own.type != MP_MAP) return 0;
    s->capabilities = CONFIG_NEW(arena, Cri__Capability, CRI__CAPABILITY__INIT);
    for (unsigned drop = 0; drop < 2; drop++) {
        const char *side = drop ? "drop" : "add";
        mp_each(it, mp_get(own, side)) {
            struct str text = mp_str(it.value);
            char *name = capability_name(arena, text);
            if (!name)
                return error_set(err, E_INVALID,
                                 "unknown capability \"%.*s\" in securityContext.capabilities.%s: "
                                 "the names are those of capabilities(7), such as NET_RAW",
                                 STR_ARGS(text), side);
            if (drop)
                CONFIG_ADD(arena, s->capabilities, drop_capabilities, name);
            else
                CONFIG_ADD(arena, s->capabilities, add_capabilities, name);
        }
    }
    return 0;
}

/* --- profiles --- */

static Cri__SecurityProfile *profile_new(struct arena *arena, Cri__ProfileType type)
{
    Cri__SecurityProfile *p = CONFIG_NEW(arena, Cri__SecurityProfile, CRI__SECURITY_PROFILE__INIT);
    p->profile_type = type;
    return p;
}

static int set_seccomp(const struct container_plan *plan, struct arena *arena,
                       Cri__ContainerSecurityContext *s, struct error *err)
{
    struct mp profile = setting(plan, "seccompProfile"), type = mp_get(profile, "type");
    struct str file = mp_str(mp_get(profile, "localhostProfile"));
    if (!mp_is(type, "Localhost")) {
        s->seccomp = profile_new(arena, mp_is(type, "RuntimeDefault")
                                            ? CRI__PROFILE_TYPE__PROFILE_RUNTIME_DEFAULT
                                            : CRI__PROFILE_TYPE__PROFILE_UNCONFINED);
        return 0;
    }
    if (!file.n)
        return error_set(err, E_INVALID,
                         "localhostProfile must be set if seccompProfile type is Localhost.");
    if (name_check_inner_path(file) || !plan->seccomp_dir)
        return error_set(err, E_INVALID, "the seccomp profile \"%.*s\" %s", STR_ARGS(file),
                         plan->seccomp_dir
                             ? "must be inside the node's seccomp profile directory"
                             : "cannot be used: the node has no seccomp profile directory");
    struct buf buf_auto path = BUF_INIT;
    buf_printf(&path, "%s/%.*s", plan->seccomp_dir, STR_ARGS(file));
    s->seccomp = profile_new(arena, CRI__PROFILE_TYPE__PROFILE_LOCALHOST);
    s->seccomp->localhost_ref = arena_text(arena, buf_str(&path));
    return 0;
}

/* Returns the legacy annotation that predates the appArmorProfile field. Its value is runtime/default, unconfined or
 * localhost/NAME. */
static struct str apparmor_annotation(const struct container_plan *plan)
{
    struct buf buf_auto key = BUF_INIT;
    struct str name = mp_str(mp_get(plan->container, "name"));
    buf_printf(&key, APPARMOR_ANNOTATION "%.*s", STR_ARGS(name));
    struct mp annotations = mp_path(plan->pod->body, "metadata.annotations");
    return mp_str(mp_get_str(annotations, buf_str(&key)));
}

/* If the spec names no profile, the field is omitted rather than sent empty. Runtimes then apply their default profile
 * if the kernel supports AppArmor. */
static int set_apparmor(const struct container_plan *plan, struct arena *arena,
                        Cri__ContainerSecurityContext *s, struct error *err)
{
    struct mp own = mp_path(plan->container, "securityContext.appArmorProfile");
    struct str old = own.type == MP_MAP ? (struct str){0} : apparmor_annotation(plan);
    struct mp profile = old.n ? (struct mp){0} : setting(plan, "appArmorProfile");
    struct str type = mp_str(mp_get(profile, "type"));
    struct str name = mp_str(mp_get(profile, "localhostProfile"));
    if (str_starts(old, "localhost/")) name = (struct str){old.p + 10, old.n - 10};
    bool unconfined = str_is(type, "Unconfined") || str_is(old, "unconfined");
    bool local = str_is(type, "Localhost") || str_starts(old, "localhost/");
    if (!type.n && !old.n) return 0;
    if (!plan->node->apparmor)
        return unconfined
                   ? 0
                   : error_set(err, E_UNSUPPORTED,
                               "Cannot enforce AppArmor: AppArmor is not enabled on the host");
    if (local && !name.n)
        return error_set(err, E_INVALID, "missing localhost apparmor profile name");
    s->apparmor = profile_new(arena, unconfined ? CRI__PROFILE_TYPE__PROFILE_UNCONFINED
                                     : local    ? CRI__PROFILE_TYPE__PROFILE_LOCALHOST
                                                : CRI__PROFILE_TYPE__PROFILE_RUNTIME_DEFAULT);
    if (local) s->apparmor->localhost_ref = arena_text(arena, name);
    return 0;
}

/* --- the whole security context --- */

/* Masks or write-protects the parts of /proc and /sys that expose or change the machine. The lists must be sent,
 * because an empty list hides nothing. */
static void set_paths(const struct container_plan *plan, struct arena *arena,
                      Cri__ContainerSecurityContext *s)
{
    static const char *const masked[] = {
        "/proc/asound",     "/proc/acpi",        "/proc/interrupts",
        "/proc/kcore",      "/proc/keys",        "/proc/latency_stats",
        "/proc/timer_list", "/proc/timer_stats", "/proc/sched_debug",
        "/proc/scsi",       "/sys/firmware",     "/sys/devices/virtual/powercap",
    };
    static const char *const read_only[] = {"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys",
                                            "/proc/sysrq-trigger"};
    if (mp_is(mp_path(plan->container, "securityContext.procMount"), "Unmasked")) return;
    for (size_t i = 0; i < COUNT_OF(masked); i++)
        CONFIG_ADD(arena, s, masked_paths, arena_text(arena, str_of(masked[i])));
    for (size_t i = 0; i < COUNT_OF(read_only); i++)
        CONFIG_ADD(arena, s, readonly_paths, arena_text(arena, str_of(read_only[i])));
}

static void set_namespaces(const struct container_plan *plan, struct arena *arena,
                           Cri__ContainerSecurityContext *s)
{
    s->namespace_options =
        config_namespaces(mp_get(plan->pod->body, "spec"), plan->sandbox.first_id, arena);
    bool own_processes = s->namespace_options->pid == CRI__NAMESPACE_MODE__NAMESPACE_CONTAINER;
    if (!plan->target_id || !own_processes) return;
    s->namespace_options->pid = CRI__NAMESPACE_MODE__NAMESPACE_TARGET;
    s->namespace_options->target_id = arena_text(arena, str_of(plan->target_id));
}

int config_security(const struct container_plan *plan, struct arena *arena,
                    Cri__ContainerSecurityContext **out, struct error *err)
{
    struct mp own = mp_get(plan->container, "securityContext");
    Cri__ContainerSecurityContext *s =
        CONFIG_NEW(arena, Cri__ContainerSecurityContext, CRI__CONTAINER_SECURITY_CONTEXT__INIT);
    int rc = check_non_root(plan, err);
    if (rc == 0) rc = set_capabilities(plan, arena, s, err);
    if (rc == 0) rc = set_seccomp(plan, arena, s, err);
    if (rc == 0) rc = set_apparmor(plan, arena, s, err);
    if (rc < 0) return rc;
    set_user(plan, arena, s);
    set_namespaces(plan, arena, s);
    set_paths(plan, arena, s);
    s->privileged = mp_bool(mp_get(own, "privileged"), false);
    s->readonly_rootfs = mp_bool(mp_get(own, "readOnlyRootFilesystem"), false);
    s->no_new_privs = !mp_bool(mp_get(own, "allowPrivilegeEscalation"), true);
    if (plan->node->selinux)
        s->selinux_options = config_selinux(setting(plan, "seLinuxOptions"), arena);
    *out = s;
    return 0;
}
