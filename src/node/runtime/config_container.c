#include "node/runtime/config_internal.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/node/node_features.h"

/* --- labels and annotations --- */

uint32_t container_hash(struct mp container)
{
    const struct str parts[] = {mp_str(mp_get(container, "name")), STR("\n"),
                                mp_str(mp_get(container, "image"))};
    /* This is FNV-1a. The value must be the same in all versions of Logship. */
    uint32_t hash = 2166136261u;
    for (unsigned i = 0; i < 3; i++)
        for (size_t k = 0; k < parts[i].n; k++)
            hash = (hash ^ (unsigned char)parts[i].p[k]) * 16777619u;
    return hash;
}

static void annotate(struct arena *arena, Cri__ContainerConfig *config, const char *name,
                     struct str value)
{
    struct buf buf_auto key = BUF_INIT;
    buf_printf(&key, "io.kubernetes.%s", name);
    CONFIG_ADD(arena, config, annotations, config_entry(arena, buf_str(&key), value));
}

static void annotate_number(struct arena *arena, Cri__ContainerConfig *config, const char *name,
                            struct mp value)
{
    struct buf buf_auto text = BUF_INIT;
    if (value.type != MP_INT) return;
    buf_put_int(&text, value.i);
    annotate(arena, config, name, buf_str(&text));
}

static void annotate_json(struct arena *arena, Cri__ContainerConfig *config, const char *name,
                          struct mp value)
{
    struct buf buf_auto text = BUF_INIT;
    if (value.type != MP_MAP && (value.type != MP_ARRAY || !value.count)) return;
    json_write(value, &text);
    annotate(arena, config, name, buf_str(&text));
}

/* These annotations are enough to stop the container gracefully and report its termination after the Pod object is
 * gone. */
static void add_annotations(const struct container_plan *plan, struct arena *arena,
                            Cri__ContainerConfig *config)
{
    struct mp c = plan->container, body = plan->pod->body;
    struct buf buf_auto hash = BUF_INIT, attempt = BUF_INIT;
    buf_printf(&hash, "%x", container_hash(c));
    buf_put_uint(&attempt, plan->attempt);
    annotate(arena, config, "container.hash", buf_str(&hash));
    annotate(arena, config, "container.restartCount", buf_str(&attempt));
    annotate(arena, config, "container.terminationMessagePath",
             mp_str(mp_get(c, "terminationMessagePath")));
    annotate(arena, config, "container.terminationMessagePolicy",
             mp_str(mp_get(c, "terminationMessagePolicy")));
    annotate_number(arena, config, "pod.deletionGracePeriod",
                    mp_path(body, "metadata.deletionGracePeriodSeconds"));
    annotate_number(arena, config, "pod.terminationGracePeriod",
                    mp_path(body, "spec.terminationGracePeriodSeconds"));
    annotate_json(arena, config, "container.preStopHandler", mp_path(c, "lifecycle.preStop"));
    annotate_json(arena, config, "container.ports", mp_get(c, "ports"));
}

static void add_labels(const struct container_plan *plan, struct arena *arena,
                       Cri__ContainerConfig *config)
{
    const struct {
        const char *key;
        struct str value;
    } labels[] = {
        {.key = "io.kubernetes.pod.name", .value = plan->pod->name},
        {.key = "io.kubernetes.pod.namespace", .value = plan->pod->ns},
        {.key = "io.kubernetes.pod.uid", .value = plan->pod->uid},
        {.key = "io.kubernetes.container.name", .value = mp_str(mp_get(plan->container, "name"))},
    };
    for (unsigned i = 0; i < COUNT_OF(labels); i++)
        CONFIG_ADD(arena, config, labels,
                   config_entry(arena, str_of(labels[i].key), labels[i].value));
}

/* --- command, environment, mounts --- */

static char *expanded(const struct container_plan *plan, struct arena *arena, struct mp text)
{
    struct buf buf_auto out = BUF_INIT;
    pod_env_expand(plan->env, mp_str(text), &out);
    return arena_text(arena, buf_str(&out));
}

static void add_command(const struct container_plan *plan, struct arena *arena,
                        Cri__ContainerConfig *config)
{
    mp_each(it, mp_get(plan->container, "command"))
        CONFIG_ADD(arena, config, command, expanded(plan, arena, it.value));
    mp_each(it, mp_get(plan->container, "args"))
        CONFIG_ADD(arena, config, args, expanded(plan, arena, it.value));
}

static void add_environment(const struct container_plan *plan, struct arena *arena,
                            Cri__ContainerConfig *config)
{
    for (size_t i = 0; i < plan->env->count; i++) {
        struct str value = str_of(plan->env->items[i]), name = {0};
        str_split(&value, '=', &name);
        Cri__KeyValue *e = CONFIG_NEW(arena, Cri__KeyValue, CRI__KEY_VALUE__INIT);
        e->key = arena_text(arena, name);
        e->value.data = (uint8_t *)arena_text(arena, value);
        e->value.len = value.n;
        CONFIG_ADD(arena, config, envs, e);
    }
}

static char *absolute(struct arena *arena, struct str path)
{
    struct buf buf_auto text = BUF_INIT;
    if (!path.n || path.p[0] != '/') buf_putc(&text, '/');
    if (path.n) buf_append(&text, path.p, path.n);
    return arena_text(arena, buf_str(&text));
}

static void add_mounts(const struct container_plan *plan, struct arena *arena,
                       Cri__ContainerConfig *config)
{
    for (size_t i = 0; i < plan->mount_count; i++) {
        const struct container_mount *from = &plan->mounts[i];
        Cri__Mount *mount = CONFIG_NEW(arena, Cri__Mount, CRI__MOUNT__INIT);
        mount->container_path = absolute(arena, from->path);
        mount->host_path = arena_text(arena, str_of(from->host_path));
        mount->readonly = from->readonly;
        mount->selinux_relabel = from->relabel && plan->node->selinux;
        mount->propagation = from->propagation;
        mount->recursive_read_only =
            from->recursive && plan->sandbox.features & NODE_RECURSIVE_READ_ONLY;
        /* An image volume is an overlay, whose IDs the kernel cannot map. */
        if (plan->sandbox.first_id && !from->is_image) {
            Cri__IdMapping *ids = config_id_mapping(plan->sandbox.first_id, arena);
            CONFIG_ADD(arena, mount, uid_mappings, ids);
            CONFIG_ADD(arena, mount, gid_mappings, ids);
        }
        CONFIG_ADD(arena, config, mounts, mount);
    }
    for (size_t i = 0; i < plan->device_count; i++) {
        const struct container_device *from = &plan->devices[i];
        Cri__Device *device = CONFIG_NEW(arena, Cri__Device, CRI__DEVICE__INIT);
        device->container_path = absolute(arena, from->path);
        device->host_path = arena_text(arena, str_of(from->host_path));
        device->permissions = arena_text(arena, from->readonly ? STR("r") : STR("mrw"));
        CONFIG_ADD(arena, config, devices, device);
    }
}

static bool plan_mounts_at(const struct container_plan *plan, const char *path)
{
    for (size_t i = 0; i < plan->mount_count; i++)
        if (str_is(plan->mounts[i].path, path)) return true;
    return false;
}

/* The container's own mounts and the node's annotations take precedence. */
static void add_device_edit(const struct container_plan *plan, const struct device_edit *e,
                            struct arena *arena, Cri__ContainerConfig *config)
{
    struct str key = str_of(e->key), value = str_of(e->value);
    if (e->kind == DEVICE_EDIT_ANNOTATION) {
        for (size_t i = 0; i < config->n_annotations; i++)
            if (str_is(key, config->annotations[i]->key)) return;
        CONFIG_ADD(arena, config, annotations, config_entry(arena, key, value));
    } else if (e->kind == DEVICE_EDIT_MOUNT && !plan_mounts_at(plan, e->key)) {
        Cri__Mount *mount = CONFIG_NEW(arena, Cri__Mount, CRI__MOUNT__INIT);
        mount->container_path = absolute(arena, key);
        mount->host_path = arena_text(arena, value);
        mount->readonly = e->readonly;
        CONFIG_ADD(arena, config, mounts, mount);
    } else if (e->kind == DEVICE_EDIT_NODE) {
        Cri__Device *device = CONFIG_NEW(arena, Cri__Device, CRI__DEVICE__INIT);
        device->container_path = arena_text(arena, key);
        device->host_path = arena_text(arena, value);
        device->permissions = arena_text(arena, str_of(e->permissions));
        CONFIG_ADD(arena, config, devices, device);
    } else if (e->kind == DEVICE_EDIT_CDI) {
        Cri__CdiDevice *device = CONFIG_NEW(arena, Cri__CdiDevice, CRI__CDI_DEVICE__INIT);
        device->name = arena_text(arena, key);
        CONFIG_ADD(arena, config, cdi_devices, device);
    }
}

/* --- the container --- */

/* Converts a signal name to its CRI number, since the CRI has its own numbering. 0 selects the image's stop signal,
 * which is the default. */
static int32_t stop_signal(struct str name)
{
    static const char *const names[] = {
        "ABRT", "ALRM",   "BUS",  "CHLD",   "CLD",   "CONT", "FPE",  "HUP",   "ILL",
        "INT",  "IO",     "IOT",  "KILL",   "PIPE",  "POLL", "PROF", "PWR",   "QUIT",
        "SEGV", "STKFLT", "STOP", "SYS",    "TERM",  "TRAP", "TSTP", "TTIN",  "TTOU",
        "URG",  "USR1",   "USR2", "VTALRM", "WINCH", "XCPU", "XFSZ", "RTMIN",
    };
    enum { NAMES = COUNT_OF(names), RTMAX = 65 };
    uint64_t offset = 0;
    if (!str_starts(name, "SIG")) return 0;
    name.p += 3, name.n -= 3;
    for (int32_t i = 0; i < NAMES; i++)
        if (str_is(name, names[i])) return i + 1;
    if (str_is(name, "RTMAX")) return RTMAX;
    if (name.n < 7 || !str_to_u64((struct str){name.p + 6, name.n - 6}, &offset) || offset > 15)
        return 0;
    return str_starts(name, "RTMIN+")   ? NAMES + (int32_t)offset
           : str_starts(name, "RTMAX-") ? RTMAX - (int32_t)offset
                                        : 0;
}

/* Returns whether any string contains a NUL byte. Runtimes and programs use NUL-terminated strings, so the rest of the
 * string would be lost. */
static bool has_nul(struct mp value)
{
    struct mp_cursor c = {value.raw.p, value.raw.p + value.raw.n};
    for (struct mp v; mp_step(&c, &v);)
        if (v.type == MP_STR && v.s.n && memchr(v.s.p, '\0', v.s.n)) return true;
    return false;
}

/* Rejects settings of the container that the runtime would ignore. */
static int check_support(const struct container_plan *plan, struct error *err)
{
    struct mp security = mp_path(plan->pod->body, "spec.securityContext");
    if (has_nul(plan->container))
        return error_set(err, E_INVALID, "a string in the container's spec has a NUL byte");
    struct mp devices = mp_get(plan->container, "volumeDevices");
    if (devices.type == MP_ARRAY && devices.count > plan->device_count)
        return error_set(
            err, E_UNSUPPORTED,
            "volumeDevices: this node cannot pass volumes as block devices; mount them "
            "with volumeMounts");
    if (mp_is(mp_get(security, "supplementalGroupsPolicy"), "Strict") &&
        !(plan->sandbox.features & NODE_STRICT_GROUPS))
        return error_set(err, E_UNSUPPORTED,
                         "SupplementalGroupsPolicy=Strict is not supported in this node");
    mp_each(it, mp_get(plan->container, "volumeMounts"))
        if (mp_is(mp_get(it.value, "recursiveReadOnly"), "Enabled") &&
            !(plan->sandbox.features & NODE_RECURSIVE_READ_ONLY)) {
            struct str name = mp_str(mp_get(it.value, "name"));
            return error_set(
                err, E_UNSUPPORTED,
                "failed to resolve recursive read-only mode: volume \"%.*s\" requested "
                "recursive read-only mode, but it is not supported by the runtime",
                STR_ARGS(name));
        }
    return 0;
}

static void set_log_path(const struct container_plan *plan, struct arena *arena,
                         Cri__ContainerConfig *config)
{
    struct buf buf_auto path = BUF_INIT;
    buf_printf(&path, "%s/%u.log", config->metadata->name, plan->attempt);
    config->log_path = arena_text(arena, buf_str(&path));
}

int container_config_make(const struct container_plan *plan, struct arena *arena,
                          Cri__ContainerConfig **out, const char **reason, struct error *err)
{
    struct mp c = plan->container;
    Cri__ContainerConfig *config =
        CONFIG_NEW(arena, Cri__ContainerConfig, CRI__CONTAINER_CONFIG__INIT);
    Cri__ContainerLinux *l = CONFIG_NEW(arena, Cri__ContainerLinux, CRI__CONTAINER_LINUX__INIT);
    *reason = "CreateContainerConfigError";
    int rc = check_support(plan, err);
    if (rc == 0) rc = config_security(plan, arena, &l->security_context, err);
    if (rc < 0) return rc;
    l->resources = config_resources(plan, arena);
    config->of_linux = l;
    config->metadata = CONFIG_NEW(arena, Cri__ContainerMetadata, CRI__CONTAINER_METADATA__INIT);
    config->metadata->name = arena_text(arena, mp_str(mp_get(c, "name")));
    config->metadata->attempt = plan->attempt;
    config->image = CONFIG_NEW(arena, Cri__ImageSpec, CRI__IMAGE_SPEC__INIT);
    config->image->image = arena_text(arena, str_of(plan->image));
    config->working_dir = arena_text(arena, mp_str(mp_get(c, "workingDir")));
    config->stdin = mp_bool(mp_get(c, "stdin"), false);
    config->stdin_once = mp_bool(mp_get(c, "stdinOnce"), false);
    config->tty = mp_bool(mp_get(c, "tty"), false);
    config->stop_signal = stop_signal(mp_str(mp_path(c, "lifecycle.stopSignal")));
    set_log_path(plan, arena, config);
    add_command(plan, arena, config);
    add_environment(plan, arena, config);
    add_mounts(plan, arena, config);
    add_labels(plan, arena, config);
    add_annotations(plan, arena, config);
    for (const struct device_edit *e = plan->device_edits; e; e = e->next)
        add_device_edit(plan, e, arena, config);
    *out = config;
    return 0;
}
