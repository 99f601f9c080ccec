/* Connects to a container runtime and monitors its health. */
#include "node/runtime/runtime_internal.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/host/huge_pages.h"
#include "node/host/paths.h"
#include "node/host/pids.h"
#include "node/runtime/cgroup_driver.h"
#include "node/runtime/conmon_pods.h"
#include "node/runtime/housekeeping.h"
#include "node/runtime/runtime_features.h"
#include "proto/scalar/quantity.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

static int runtime_identify(struct runtime *r, struct error *err)
{
    Cri__VersionRequest request = CRI__VERSION_REQUEST__INIT;
    Cri__VersionResponse *answer = NULL;
    int rc = cri_call(r->cri, CRI_VERSION, &request, NULL, &answer, err);
    if (rc < 0) return rc;
    r->name = mem_strdup(answer->runtime_name);
    r->version = mem_printf("%s://%s", answer->runtime_name, answer->runtime_version);
    cri_answer_free(answer);
    return 0;
}

/* The node's first status should have the features. After a failure, the next health check reads them. */
static void runtime_read_features(struct runtime *r)
{
    Cri__StatusRequest request = CRI__STATUS_REQUEST__INIT;
    Cri__StatusResponse *answer = NULL;
    if (cri_call(r->cri, CRI_STATUS, &request, NULL, &answer, NULL) == 0)
        runtime_features_note(r, answer);
    cri_answer_free(answer);
}

static int runtime_find_cgroup_driver(struct runtime *r, const char *option, struct error *err)
{
    int rc = cgroup_driver_find(r->cri, option, &r->cgroups.systemd, err);
    if (rc < 0 || !r->cgroups.systemd || path_exists("/run/systemd/system")) return rc;
    return error_set(err, E_UNSUPPORTED,
                     "its cgroup driver is systemd, which does not run on this machine: set the "
                     "runtime to cgroupfs (containerd: SystemdCgroup = false)");
}

static int runtime_connect(struct runtime *r, const struct runtime_options *o, struct error *err)
{
    const char *given = o->cri;
    r->own = !given;
    char *socket = given ? mem_strdup(given) : NULL;
    int rc = given ? 0 : containerd_ensure(&r->containerd, &socket, err);
    if (rc < 0) return rc;
    r->cri = cri_new(socket);
    rc = runtime_identify(r, err);
    if (rc == 0 && given) rc = runtime_find_cgroup_driver(r, o->cgroup_driver, err);
    if (rc < 0) error_wrap(err, rc, "%scontainer runtime at %s", given ? "--cri: " : "", socket);
    mem_free(socket);
    return rc;
}

/* Each node serves DNS for its own pods, at the node's address in the pod network. */
static void cluster_dns_set(struct runtime *r, const struct pod_network *network)
{
    char text[IP_TEXT];
    if (network->range_count)
        r->cluster_dns =
            istr_of(ip_text(pod_device_address(network->ranges[0], network->providers), text));
}

static void runtime_keep_options(struct runtime *r, const struct runtime_options *o)
{
    const char *const given[] = {o->runtime, o->cni_conf, o->cni_bin};
    for (size_t i = 0; i < COUNT_OF(given); i++) {
        r->texts[i] = given[i] ? mem_strdup(given[i]) : NULL;
    }
    r->containerd = (struct containerd_options){
        .dir = r->dir,
        .installed = r->installed,
        .runtime = r->texts[0],
        .network = o->network,
        .cni_conf = r->texts[1],
        .cni_bin = r->texts[2],
    };
    cluster_dns_set(r, &o->network);
}

static bool apparmor_is_on(void)
{
    struct buf buf_auto text = BUF_INIT;
    return path_read("/sys/module/apparmor/parameters/enabled", &text, NULL) == 0 && text.len &&
           text.data[0] == 'Y';
}

/* Detects the machine's resources and features, which containers can use or refer to through the downward API. */
static void runtime_measure_machine(struct runtime *r, const struct runtime_options *o)
{
    struct error err = {0};
    struct statvfs disk;
    struct node_amounts *all = &r->allocatable;
    if (cgroups_open(&r->cgroups, "/sys/fs/cgroup", &err) < 0)
        trace_warn("node", "containers run without CPU and memory limits: %s", err.text);
    r->resolv_conf = o->resolv_conf ? mem_strdup(o->resolv_conf) : NULL;
    huge_pages_put(HUGE_PAGES_DIR, &r->huge_pages);
    r->offer = (struct node_offer){
        .huge_pages = mp_read_buf(&r->huge_pages),
        .memory = (int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE),
        .apparmor = apparmor_is_on(),
        .selinux = path_exists("/sys/fs/selinux/enforce"),
        .no_limits = r->cgroups.no_limits,
        .unified = r->cgroups.unified,
        .swap_accounting = runtime_has_swap_accounting(&r->cgroups),
    };
    all->cpu_milli = 1000 * sysconf(_SC_NPROCESSORS_ONLN);
    all->memory = r->offer.memory;
    if (o->cpu) quantity_milli(str_of(o->cpu), &all->cpu_milli);
    if (o->memory) quantity_value(str_of(o->memory), &all->memory);
    if (statvfs(r->dir, &disk) == 0) all->storage = (int64_t)(disk.f_blocks * disk.f_frsize);
    if (o->storage) quantity_value(str_of(o->storage), &all->storage);
    r->pods_memory = o->pods_memory;
    r->pids = o->pids;
    if (huge_pages_total(r->offer.huge_pages) && !huge_pages_can_limit(&r->cgroups))
        trace_warn("node", "only volumes limit the huge pages of pods: the hugetlb cgroup "
                           "controller is not available");
    if (!pids_can_limit(&r->cgroups))
        trace_warn("node",
                   "pods run without PID limits: the pids cgroup controller is not available");
}

static int runtime_check_user(struct error *err)
{
    if (geteuid() == 0) return 0;
    return error_set(err, E_DENIED, "the oci driver must run as root (the sim driver need not)");
}

int runtime_try(const struct runtime_options *options, struct error *err)
{
    int rc = runtime_check_user(err);
    if (rc < 0) return rc;
    struct runtime *r = mem_new(struct runtime);
    r->dir = mem_strdup(options->dir);
    pthread_mutex_init(&r->lock, NULL);
    runtime_keep_options(r, options);
    rc = options->cri ? runtime_connect(r, options, err) : containerd_check(&r->containerd, err);
    runtime_close(r);
    return rc;
}

int runtime_open(struct runtime **out, const struct runtime_options *options, struct error *err)
{
    char real[PATH_MAX];
    int rc = runtime_check_user(err);
    if (rc == 0) rc = path_make_dir(options->dir, 0755, err);
    if (rc < 0) return rc;
    if (!realpath(options->dir, real))
        return error_set(err, E_IO, "%s: cannot resolve the path", options->dir);
    struct runtime *r = mem_new(struct runtime);
    r->dir = mem_strdup(real);
    r->installed = options->installed || str_starts(str_of(real), "/var/lib/");
    r->node = mem_strdup(options->node);
    r->address = istr_of(options->address);
    pthread_mutex_init(&r->lock, NULL);
    r->api = options->api;
    runtime_keep_options(r, options);
    runtime_measure_machine(r, options);
    mem_auto char *run = mem_printf("%s/run", real), *layout = options->images
                                                                   ? mem_strdup(options->images)
                                                                   : mem_printf("%s/images", real);
    conmon_pods_remove(real);
    rc = mount_tmpfs(run, "mode=0700", err);
    if (rc == 0) rc = runtime_connect(r, options, err);
    if (rc < 0) {
        runtime_close(r);
        return rc;
    }
    runtime_read_features(r);
    r->images = images_new(r->cri, layout);
    images_use_registries(r->images, real, !options->cri);
    trace_info("node", "pods run through %s, with the cgroup driver %s", r->version,
               r->cgroups.systemd ? "systemd" : "cgroupfs");
    runtime_update_cgroups(r);
    *out = r;
    return 0;
}

void runtime_set_csi(struct runtime *r, struct csi *csi)
{
    r->csi = csi;
}

void runtime_close(struct runtime *r)
{
    if (!r) return;
    images_free(r->images);
    cri_free(r->cri);
    for (size_t i = 0; i < COUNT_OF(r->texts); i++) mem_free(r->texts[i]);
    mem_free(r->dir), mem_free(r->node), mem_free(r->version);
    mem_free(r->name), mem_free(r->resolv_conf);
    mem_free(r->files.root), mem_free(r->files.logs);
    buf_free(&r->huge_pages);
    pthread_mutex_destroy(&r->lock);
    mem_free(r);
}

const char *runtime_version(const struct runtime *r)
{
    return r->version;
}

const char *runtime_name(const struct runtime *r)
{
    return r->name;
}

const struct cri *runtime_cri(const struct runtime *r)
{
    return r->cri;
}

void runtime_set_address(struct runtime *r, istr address)
{
    r->address = address;
}

void runtime_set_other_address(struct runtime *r, istr address)
{
    r->other_address = address;
}

static struct containerd_options runtime_containerd(struct runtime *r)
{
    pthread_mutex_lock(&r->lock);
    struct containerd_options options = r->containerd;
    pthread_mutex_unlock(&r->lock);
    return options;
}

int runtime_set_network(struct runtime *r, const struct pod_network *network, struct error *err)
{
    pthread_mutex_lock(&r->lock);
    r->containerd.network = *network;
    pthread_mutex_unlock(&r->lock);
    cluster_dns_set(r, network);
    const struct containerd_options options = runtime_containerd(r);
    return containerd_set_network(&options, err);
}

bool runtime_check(struct runtime *r, struct buf *why, struct buf *advice)
{
    struct error err = {0};
    Cri__StatusRequest request = CRI__STATUS_REQUEST__INIT;
    Cri__StatusResponse *answer = NULL;
    const struct cri_options quick = {.timeout_ms = 10000};
    int rc = cri_call(r->cri, CRI_STATUS, &request, &quick, &answer, &err);
    if ((rc == E_CLOSED || rc == E_TIMEOUT) && r->own) {
        mem_auto char *socket = NULL;
        trace_warn("node", "containerd has exited or is not responding: restarting it");
        const struct containerd_options options = runtime_containerd(r);
        rc = containerd_ensure(&options, &socket, &err);
        if (rc == 0) rc = cri_call(r->cri, CRI_STATUS, &request, &quick, &answer, &err);
    }
    if (rc < 0) {
        buf_printf(why, "container runtime is down: %s", err.text);
        return false;
    }
    runtime_features_note(r, answer);
    (void)runtime_conditions_hold(answer->status, why, advice);
    bool awaits_plugin = runtime_conditions_lack_only_network(answer->status) &&
                         runtime_containerd(r).network.providers & PROVIDERS_EXTERNAL_PODS;
    if (awaits_plugin) {
        mem_auto char *cause = buf_detach(why);
        buf_printf(why, PROVIDERS_AWAITED ": %s", cause);
    }
    cri_answer_free(answer);
    return awaits_plugin;
}
