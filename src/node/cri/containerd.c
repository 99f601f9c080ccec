#include "node/cri/containerd.h"

#include "base/digest.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/cri/containerd_internal.h"
#include "node/cri/pause_image.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static int lock_take(struct containerd *c, struct error *err)
{
    mem_auto char *file = mem_printf("%s/lock", c->dir);
    c->lock = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (c->lock < 0) return error_set(err, E_IO, "%s: %s", file, strerror(errno));
    while (flock(c->lock, LOCK_EX) < 0)
        if (errno != EINTR) return error_set(err, E_IO, "%s: %s", file, strerror(errno));
    return 0;
}

int containerd_open(const char *node_dir, bool create, struct containerd *out, struct error *err)
{
    char real[PATH_MAX], id[DIGEST_HEX];
    int rc = create ? path_make_dir(node_dir, 0755, err) : 0;
    if (rc < 0) return rc;
    if (!realpath(node_dir, real))
        return error_set(err, E_NOTFOUND, "%s: %s", node_dir, strerror(errno));
    struct digest digest = digest_of(real, strlen(real));
    digest_hex(&digest, id);
    struct containerd c = {.node = mem_strdup(real),
                           .dir = mem_printf("%s/containerd", real),
                           .run = mem_printf("/run/logship/%.12s", id),
                           .lock = -1};
    c.config = mem_printf("%s/config.toml", c.dir);
    c.log = mem_printf("%s/containerd.log", c.dir);
    c.pid_file = mem_printf("%s/containerd.pid", c.run);
    c.socket = mem_printf("%s/containerd.sock", c.run);
    c.cri = cri_new(c.socket);
    if (!create && !path_exists(c.config))
        rc = error_set(err, E_NOTFOUND, "%s has no containerd", node_dir);
    if (rc == 0) rc = path_make_dir(c.dir, 0700, err);
    if (rc == 0) rc = path_make_dir(c.run, 0700, err);
    if (rc == 0) rc = lock_take(&c, err);
    if (rc < 0) return containerd_close(&c), rc;
    *out = c;
    return 0;
}

void containerd_close(struct containerd *c)
{
    if (c->lock >= 0) close(c->lock);
    mem_free(c->node), mem_free(c->dir), mem_free(c->run), mem_free(c->config);
    mem_free(c->log), mem_free(c->pid_file), mem_free(c->socket);
    cri_free(c->cri);
}

int containerd_allow_user_namespaces(const char *node_dir, struct error *err)
{
    struct containerd c;
    int rc = containerd_open(node_dir, false, &c, err);
    if (rc < 0) return rc;
    /* Some versions leave the directory with the shared memory of pods open to everyone. */
    mem_auto char *sandboxes = mem_printf("%s/state/io.containerd.grpc.v1.cri", c.run);
    rc = path_make_dir(sandboxes, 0700, err);
    if (rc == 0 && (chmod(sandboxes, 0700) < 0 || chmod(c.run, 0711) < 0))
        rc = error_set(err, E_IO, "%s: %s", c.run, strerror(errno));
    containerd_close(&c);
    return rc;
}

static bool pause_image_is_there(const struct containerd *c)
{
    Cri__ImageSpec spec = CRI__IMAGE_SPEC__INIT;
    Cri__ImageRequest request = CRI__IMAGE_REQUEST__INIT;
    Cri__ImageStatusResponse *answer = NULL;
    spec.image = (char *)pause_image_name;
    request.image = &spec;
    if (cri_call(c->cri, CRI_IMAGE_STATUS, &request, NULL, &answer, NULL) < 0) return false;
    bool there = answer->image;
    cri_answer_free(answer);
    return there;
}

static int pause_image_import(const struct containerd *c, struct error *err)
{
    if (pause_image_is_there(c)) return 0;
    struct exec_options options = {.input = (const char *)pause_image,
                                   .input_len = pause_image_size};
    int rc = exec_run(EXEC("ctr", "--address", c->socket, "--namespace", "k8s.io", "images",
                           "import", "--no-unpack", "-"),
                      &options, NULL, err);
    return rc < 0 ? error_wrap(err, rc, "cannot import the pause image") : 0;
}

/* Creates a symlink to the socket in containerd's directory, because the real path is hard for users to guess. */
static void socket_link(const struct containerd *c)
{
    mem_auto char *link = mem_printf("%s/containerd.sock", c->dir);
    (void)unlink(link);
    if (symlink(c->socket, link) < 0) trace_debug("node", "%s: %s", link, strerror(errno));
}

/* Gives the socket a path that is the same on every machine, for the manifests of DaemonSets. The link is relative, so
 * that it also works in a container that mounts its directory. The first node of a machine keeps it. */
static void stable_socket_link(const struct containerd *c)
{
    mem_auto char *target = mem_printf("%s/containerd.sock", strrchr(c->run, '/') + 1);
    relocate_drop_broken_link(STABLE_SOCKET);
    if (symlink(target, STABLE_SOCKET) < 0 && errno != EEXIST)
        trace_warn("node", "%s: %s", STABLE_SOCKET, strerror(errno));
}

static int containerd_run(const struct containerd *c, const struct containerd_options *options,
                          struct error *err)
{
    bool changed = false;
    int rc = containerd_configure(c, options, &changed, err);
    if (rc < 0) return rc;
    const char *stale = containerd_stale_variable(c);
    if (!stale) stale = containerd_stale_trust(c);
    if (stale)
        trace_info("node", "%s has changed: restarting containerd; pods keep running", stale);
    if (changed || stale || !containerd_pid(c) || !containerd_is_responsive(c)) {
        /* Stop any containerd that hangs or has an outdated configuration. */
        containerd_terminate(c);
        rc = containerd_start(c, err);
        if (rc == 0) socket_link(c);
    }
    if (rc == 0 && options->installed) stable_socket_link(c);
    return rc < 0 ? rc : pause_image_import(c, err);
}

/* Returns whether the runtime's verbose status, whose JSON lists the loaded networks, mentions this network. */
static bool network_is_loaded(const struct containerd *c, const char *name)
{
    Cri__StatusRequest request = CRI__STATUS_REQUEST__INIT;
    Cri__StatusResponse *answer = NULL;
    request.verbose = true;
    if (cri_call(c->cri, CRI_STATUS, &request, NULL, &answer, NULL) < 0) return false;
    bool loaded = false;
    for (size_t i = 0; i < answer->n_info; i++)
        loaded |= strstr(answer->info[i]->value, name) != NULL;
    cri_answer_free(answer);
    return loaded;
}

int containerd_set_network(const struct containerd_options *options, struct error *err)
{
    enum { LOADED_MS = 10000, STEP_MS = 10 };
    struct containerd c;
    bool changed;
    char name[POD_DEVICE_NAME];
    int rc = containerd_open(options->dir, true, &c, err);
    if (rc < 0) return rc;
    pod_device_name(options->network.ranges[0], name);
    rc = containerd_configure(&c, options, &changed, err);
    if (rc == 0 && changed) {
        containerd_terminate(&c);
        rc = containerd_start(&c, err);
    }
    /* In the standard directory, the file of a plugin may take precedence. */
    const bool waits = !(options->network.providers & PROVIDERS_STANDARD_CNI);
    for (unsigned waited = 0; rc == 0 && waits && !network_is_loaded(&c, name); waited += STEP_MS) {
        if (waited >= LOADED_MS)
            rc = error_set(err, E_TIMEOUT, "containerd did not load the CNI network %s", name);
        nanosleep(&(struct timespec){0, STEP_MS * 1000000}, NULL);
    }
    containerd_close(&c);
    return rc;
}

int containerd_ensure(const struct containerd_options *options, char **socket, struct error *err)
{
    struct containerd c;
    if (geteuid() != 0) return error_set(err, E_DENIED, "running containers requires root");
    int rc = containerd_open(options->dir, true, &c, err);
    if (rc < 0) return rc;
    rc = containerd_run(&c, options, err);
    if (rc == 0) *socket = mem_strdup(c.socket);
    /* Without a configuration file, containerd_stop would never clean up this directory. */
    if (rc < 0 && !path_exists(c.config)) path_remove_tree(c.run);
    containerd_close(&c);
    return rc;
}
