/* Writes the configuration of the agent's private containerd, and the CNI configuration of its pod network. */
#include "node/cri/containerd_internal.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "node/cri/pause_image.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "node/host/pod_network/standard_cni.h"
#include "node/host/runtime_find.h"
#include "proto/codec/json.h"

#include <assert.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* The version of the generated config.toml. Incrementing it makes agents restart their running containerd. */
enum { FORMAT = 2 };

/* NVIDIA's wrapper of runc, which adds the GPUs that a container's environment names. */
#define NVIDIA_RUNTIME "nvidia-container-runtime"

/* --- probing the machine --- */

/* Tests whether a process can lower its OOM score. That needs a capability which some VMs and containers lack. */
static bool machine_lowers_oom_scores(void)
{
    return exec_run(EXEC("sh", "-c", "echo -998 >/proc/self/oom_score_adj"), NULL, NULL, NULL) == 0;
}

/* Tests whether overlayfs works in `dir`. It fails inside containers, because overlay file systems cannot be
 * stacked. */
static bool machine_has_overlays(const char *dir)
{
    mem_auto char *top = mem_printf("%s/overlay-probe", dir);
    mem_auto char *merged = mem_printf("%s/merged", top);
    mem_auto char *options =
        mem_printf("lowerdir=%s/lower,upperdir=%s/upper,workdir=%s/work", top, top, top);
    static const char *const below[] = {"lower", "upper", "work", "merged"};
    for (size_t i = 0; i < 4; i++) {
        mem_auto char *path = mem_printf("%s/%s", top, below[i]);
        (void)path_make_dir(path, 0700, NULL);
    }
    bool works = mount("overlay", merged, "overlay", 0, options) == 0;
    if (works) mount_remove(merged);
    path_remove_tree(top);
    return works;
}

/* --- config.toml --- */

/* Appends a TOML string setting. The value is quoted as JSON, because a JSON string is also a valid TOML string. */
static void toml_text(struct buf *b, const char *key, const char *value)
{
    buf_printf(b, "%s = ", key);
    json_write_str(str_of(value), b);
    buf_putc(b, '\n');
}

static void toml_path(struct buf *b, const char *key, const char *dir, const char *below)
{
    mem_auto char *path = mem_printf("%s/%s", dir, below);
    toml_text(b, key, path);
}

static void toml_runtime(struct buf *b, const struct containerd *c, const char *name,
                         const char *program)
{
    if (!program) return;
    buf_printf(b, "[plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes.%s]\n", name);
    toml_text(b, "runtime_type", "io.containerd.runc.v2");
    buf_printf(b, "[plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes.%s.options]\n", name);
    toml_text(b, "BinaryName", program);
    toml_path(b, "Root", c->run, "runtime");
}

/* Appends the runtime handlers that RuntimeClasses can select. Pods without a RuntimeClass get `default`. */
static void toml_runtimes(struct buf *b, const struct containerd *c, const char *program)
{
    mem_auto char *runc = exec_find("runc"), *crun = exec_find("crun");
    mem_auto char *nvidia = exec_find(NVIDIA_RUNTIME);
    toml_runtime(b, c, "default", program);
    toml_runtime(b, c, "runc", runc);
    toml_runtime(b, c, "crun", crun);
    toml_runtime(b, c, "nvidia", nvidia);
}

static void toml_write(struct buf *b, const struct containerd *c, const char *cni_bin,
                       bool has_standard_cni, const char *runtime)
{
    bool lowers = machine_lowers_oom_scores(), overlays = machine_has_overlays(c->dir);
    if (!overlays)
        trace_warn("node", "overlayfs is not available in %s, so each container copies its image",
                   c->dir);
    buf_puts(b, "version = 2\n");
    toml_path(b, "root", c->dir, "root");
    toml_path(b, "state", c->run, "state");
    if (lowers) buf_puts(b, "oom_score = -999\n");
    /* Disable the plugins that this machine may not support, because they would only log warnings. */
    buf_puts(b, "disabled_plugins = [\"io.containerd.snapshotter.v1.aufs\", "
                "\"io.containerd.snapshotter.v1.btrfs\", \"io.containerd.snapshotter.v1.zfs\", "
                "\"io.containerd.snapshotter.v1.devmapper\", "
                "\"io.containerd.tracing.processor.v1.otlp\", "
                "\"io.containerd.internal.v1.tracing\"]\n[grpc]\n");
    toml_text(b, "address", c->socket);
    buf_puts(b, "[debug]\nlevel = \"warn\"\n[plugins.\"io.containerd.internal.v1.opt\"]\n");
    toml_path(b, "path", c->dir, "opt");
    buf_puts(b, "[plugins.\"io.containerd.grpc.v1.cri\"]\n");
    toml_text(b, "sandbox_image", pause_image_name);
    buf_puts(b, "disable_hugetlb_controller = false\ntolerate_missing_hugetlb_controller = true\n");
    buf_puts(b, "enable_cdi = true\n"); /* containerd 1.6 ignores this setting. */
    /* The containers of network plugins expect the namespaces of pods in /run/netns. */
    buf_printf(b, "restrict_oom_score_adj = %s\nnetns_mounts_under_state_dir = %s\n",
               lowers ? "false" : "true", has_standard_cni ? "false" : "true");
    buf_puts(b, "[plugins.\"io.containerd.grpc.v1.cri\".cni]\nmax_conf_num = 1\n");
    toml_text(b, "bin_dir", has_standard_cni ? STANDARD_CNI_BIN : cni_bin);
    if (has_standard_cni)
        toml_text(b, "conf_dir", STANDARD_CNI_CONF);
    else
        toml_path(b, "conf_dir", c->dir, "cni");
    buf_puts(b, "[plugins.\"io.containerd.grpc.v1.cri\".registry]\n");
    toml_path(b, "config_path", c->node, "certs.d");
    buf_puts(b, "[plugins.\"io.containerd.grpc.v1.cri\".containerd]\n"
                "default_runtime_name = \"default\"\n");
    toml_text(b, "snapshotter", overlays ? "overlayfs" : "native");
    toml_runtimes(b, c, runtime);
}

/* Appends comments that change when NVIDIA's runtime is installed or containerd is upgraded. Nothing else would restart
 * containerd, because it is not a service. */
static void toml_programs(struct buf *b)
{
    mem_auto char *nvidia = exec_find(NVIDIA_RUNTIME), *containerd = exec_find("containerd");
    struct stat st;
    toml_text(b, "# " NVIDIA_RUNTIME, nvidia);
    if (containerd && stat(containerd, &st) == 0)
        buf_printf(b, "# containerd: %lld bytes, modified at %lld\n", (long long)st.st_size,
                   (long long)st.st_mtime);
}

/* Writes config.toml unless it is up to date. The first lines of the file record the inputs that it was generated from,
 * so that an agent that restarts with the same options does not have to probe the machine again. */
static int config_write(const struct containerd *c, const struct containerd_options *o,
                        const char *cni_bin, bool *changed, struct error *err)
{
    struct buf buf_auto text = BUF_INIT, old = BUF_INIT;
    buf_printf(&text,
               "# Written by logship when it starts. Made from: format %d, pause image %s,\n# ",
               FORMAT, strchr(pause_image_name, ':') + 1);
    json_write_str(str_of(o->runtime ? o->runtime : "any runtime"), &text);
    buf_puts(&text, ", plugins ");
    json_write_str(str_of(cni_bin), &text);
    const bool has_standard_cni = o->network.providers & PROVIDERS_STANDARD_CNI;
    if (has_standard_cni) buf_puts(&text, ", standard CNI directories");
    buf_putc(&text, '\n');
    toml_programs(&text);
    bool exists = path_read(c->config, &old, NULL) == 0;
    *changed = !exists || old.len < text.len || memcmp(old.data, text.data, text.len) != 0;
    if (!*changed) return 0;
    mem_auto char *runtime = NULL, *describe = NULL;
    int rc = runtime_find(o->runtime, c->run, &runtime, &describe, err);
    if (rc < 0) return rc;
    trace_info("node", "containers run through %s", describe);
    toml_write(&text, c, cni_bin, has_standard_cni, runtime);
    /* containerd 2 would take the machine's standard socket for NRI plugins away from any other runtime. */
    buf_puts(&text, "[plugins.\"io.containerd.nri.v1.nri\"]\n");
    if (!o->installed) toml_path(&text, "socket_path", c->run, "nri.sock");
    return path_replace(c->config, buf_str(&text), 0600, err);
}

/* --- the network --- */

/* Returns the directory of the CNI plugins, which differs between distributions. Every network needs `loopback`. */
static const char *plugins_find(void)
{
    static const char *const places[] = {
        "/usr/lib/cni",     /* Debian and Ubuntu */
        "/usr/libexec/cni", /* Fedora, Red Hat, SUSE and Alpine */
        "/opt/cni/bin",     /* Arch, and the CNI project's own releases */
    };
    for (size_t i = 0; i < COUNT_OF(places); i++) {
        mem_auto char *program = mem_printf("%s/loopback", places[i]);
        if (path_exists(program)) return places[i];
    }
    return places[0];
}

static int plugin_check(const char *cni_bin, struct str type, struct error *err)
{
    if (!type.n || memchr(type.p, '/', type.n))
        return error_set(err, E_INVALID, "a plugin in it has no valid type");
    mem_auto char *program = mem_printf("%s/%.*s", cni_bin, STR_ARGS(type));
    if (path_exists(program)) return 0;
    return error_set(
        err, E_UNSUPPORTED,
        "the CNI plugin %s is missing (Debian: apt install containernetworking-plugins)", program);
}

static int plugins_check(const char *cni_bin, const struct buf *json, struct error *err)
{
    struct buf buf_auto conf = BUF_INIT;
    int rc = json_parse(json->len ? json->data : "", json->len, &conf, err);
    struct mp plugins = mp_get(mp_read_buf(&conf), "plugins");
    if (rc == 0 && !mp_str(mp_get(mp_read_buf(&conf), "name")).n)
        rc = error_set(err, E_INVALID, "the network has no name");
    if (rc == 0 && (plugins.type != MP_ARRAY || !plugins.count))
        rc = error_set(err, E_INVALID, "it has no list of plugins");
    /* containerd always requires the loopback plugin. */
    if (rc == 0) rc = plugin_check(cni_bin, STR("loopback"), err);
    for (struct mp_iter it = mp_items(plugins); rc == 0 && mp_iter_next(&it);) {
        rc = plugin_check(cni_bin, mp_str(mp_get(it.value, "type")), err);
        struct str ipam = mp_str(mp_path(it.value, "ipam.type"));
        if (rc == 0 && ipam.n) rc = plugin_check(cni_bin, ipam, err);
    }
    return rc;
}

/* Appends the default CNI configuration. While the node's pod ranges are unknown, it uses an example range, so that the
 * caller can already check for the required plugins. */
static int default_network(const char *node_dir, const struct pod_network *network,
                           struct buf *json, struct error *err)
{
    mem_auto char *addresses = mem_printf("%s/cni", node_dir), *iptables = exec_find("iptables");
    struct pod_network example = {.range_count = 1};
    if (!iptables)
        return error_set(err, E_UNSUPPORTED, "iptables is missing (Debian: apt install iptables)");
    bool is_valid = ip_range_parse(STR("10.244.0.0/24"), &example.ranges[0]);
    assert(is_valid);
    network_conf(network->range_count ? network : &example, addresses, json);
    return 0;
}

/* Installs the CNI configuration. The file is replaced atomically, so that containerd never reads half of it. */
static int network_write(const struct containerd *c, unsigned providers, const struct buf *json,
                         struct error *err)
{
    mem_auto char *own_dir = mem_printf("%s/cni", c->dir),
                  *own_file = mem_printf("%s/logship.conflist", own_dir);
    const bool is_standard = providers & PROVIDERS_STANDARD_CNI;
    const char *dir = is_standard ? STANDARD_CNI_CONF : own_dir;
    const char *file = is_standard ? STANDARD_CNI_OWN_FILE : own_file;
    struct buf buf_auto old = BUF_INIT;
    if (providers & PROVIDERS_EXTERNAL_PODS) return files_remove(file, err);
    if (path_read(file, &old, NULL) == 0 && str_eq(buf_str(&old), buf_str(json))) return 0;
    int rc = path_make_dir(dir, 0755, err);
    if (rc == 0) rc = files_replace(file, json->data, json->len, 0644, false, err);
    return rc < 0 ? rc : cni_conf_reload(dir, err);
}

const char *containerd_cni_bin(const char *given)
{
    return given ? given : plugins_find();
}

/* Appends the CNI configuration, and checks that its plugins are installed. */
static int network_read(const char *node_dir, const struct containerd_options *o, struct buf *json,
                        struct error *err)
{
    int rc = o->cni_conf ? path_read(o->cni_conf, json, err)
                         : default_network(node_dir, &o->network, json, err);
    if (rc == 0) text_decode(json);
    if (rc == 0) rc = plugins_check(containerd_cni_bin(o->cni_bin), json, err);
    if (rc < 0 && o->cni_conf)
        return error_wrap(err, rc, "--cni-conf: CNI configuration %s", o->cni_conf);
    return rc < 0 && o->cni_bin ? error_wrap(err, rc, "--cni-bin") : rc;
}

int containerd_check(const struct containerd_options *o, struct error *err)
{
    struct buf buf_auto json = BUF_INIT;
    mem_auto char *program = NULL, *runtime = NULL, *describe = NULL;
    char scratch[] = "/run/logship-probe.XXXXXX";
    int rc = network_read(o->dir, o, &json, err);
    if (rc == 0) rc = containerd_find_program(&program, err);
    if (rc < 0) return rc;
    if (!mkdtemp(scratch)) return files_errno(err, "create", scratch);
    rc = runtime_find(o->runtime, scratch, &runtime, &describe, err);
    path_remove_tree(scratch);
    return rc;
}

int containerd_configure(const struct containerd *c, const struct containerd_options *o,
                         bool *changed, struct error *err)
{
    const char *cni_bin = containerd_cni_bin(o->cni_bin);
    struct buf buf_auto json = BUF_INIT;
    int rc = network_read(c->node, o, &json, err);
    if (rc == 0 && o->network.providers & PROVIDERS_STANDARD_CNI)
        rc = standard_cni_prepare(cni_bin, err);
    if (rc == 0 && (o->cni_conf || o->network.range_count))
        rc = network_write(c, o->network.providers, &json, err);
    return rc < 0 ? rc : config_write(c, o, cni_bin, changed, err);
}
