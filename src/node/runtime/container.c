/* Creates and starts containers through the CRI. */
#include "node/runtime/runtime_internal.h"

#include "base/mem.h"
#include "node/host/paths.h"
#include "node/probes/probe_run.h"
#include "node/runtime/runtime_features.h"
#include "proto/node/node_features.h"
#include "proto/record/record.h"

#include <dirent.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

/* The state that is collected while starting one container. */
struct launch {
    const struct runtime_pod *p;
    struct pod_environment v;
    struct mp spec;
    struct str name;
    unsigned attempt;
    struct arena *arena;
    struct image image;
    /* The name of the image being fetched, which is either the container's or that of an image volume. */
    struct str awaited;
    struct pod_env env;
    struct container_mount *mounts;
    size_t mount_count;
    struct container_device *devices;
    size_t device_count;
    char target[WORKER_ID]; /* The ID of the container that targetContainerName refers to. */
};

static void launch_event(const struct launch *l, bool warning, const char *reason,
                         const char *format, ...) __attribute__((format(printf, 4, 5)));
static void launch_event(const struct launch *l, bool warning, const char *reason,
                         const char *format, ...)
{
    struct buf buf_auto text = BUF_INIT;
    char *name = arena_text(l->arena, l->name);
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    l->p->event(l->p->ctx, name, warning, reason, text.data);
}

/* --- leftovers of earlier runs --- */

static void remove_container(const struct runtime_pod *p, char *id)
{
    Cri__ContainerRequest request = CRI__CONTAINER_REQUEST__INIT;
    request.container_id = id;
    (void)cri_call(p->runtime->cri, CRI_REMOVE_CONTAINER, &request, NULL, NULL, NULL);
}

/* Returns whether `c` is the run that is about to be started. That happens if the node agent exited right after
 * starting it, before it saw the result. */
static bool is_this_run(const struct launch *l, const Cri__ContainerListItem *c)
{
    char hash[16];
    snprintf(hash, sizeof hash, "%x", container_hash(l->spec));
    if (c->state != CRI__CONTAINER_STATE__CONTAINER_STATE_RUNNING) return false;
    if (c->metadata->attempt != l->attempt) return false;
    for (size_t i = 0; i < c->n_annotations; i++) {
        if (!strcmp(c->annotations[i]->key, "io.kubernetes.container.hash"))
            return !strcmp(c->annotations[i]->value, hash);
    }
    return false;
}

/* Removes earlier runs of the container, whose exits are already known, and the remains of an interrupted start, whose
 * name would conflict. If the container is already running, its ID is stored in `out`. This also looks up the target
 * container of an ephemeral container. */
static int remove_earlier_runs(struct launch *l, struct container_made *out, struct error *err)
{
    struct str target = mp_str(mp_get(l->spec, "targetContainerName"));
    struct label_filter labels;
    Cri__ContainerFilter filter = CRI__CONTAINER_FILTER__INIT;
    Cri__ListContainersRequest request = CRI__LIST_CONTAINERS_REQUEST__INIT;
    Cri__ListContainersResponse *answer = NULL;
    label_filter_make(l->p->runtime, l->p->brief->uid, &labels);
    filter.label_selector = labels.entries;
    filter.n_label_selector = labels.count;
    request.filter = &filter;
    int rc = cri_call(l->p->runtime->cri, CRI_LIST_CONTAINERS, &request, NULL, &answer, err);
    for (size_t i = 0; rc == 0 && i < answer->n_containers; i++) {
        const Cri__ContainerListItem *c = answer->containers[i];
        if (!c->metadata) continue;
        if (target.n && str_is(target, c->metadata->name) &&
            c->state == CRI__CONTAINER_STATE__CONTAINER_STATE_RUNNING)
            snprintf(l->target, sizeof l->target, "%s", c->id);
        if (!str_is(l->name, c->metadata->name)) continue;
        if (is_this_run(l, c))
            snprintf(out->id, sizeof out->id, "%s", c->id);
        else
            remove_container(l->p, c->id);
    }
    cri_answer_free(answer);
    return rc;
}

/* Removes the logs of older runs, but keeps that of the previous run for `kubectl logs --previous`. */
static void remove_old_logs(const char *dir, unsigned attempt)
{
    DIR *d = opendir(dir);
    struct dirent *entry;
    while (d && (entry = readdir(d))) {
        char *end;
        unsigned long run = strtoul(entry->d_name, &end, 10);
        if (end == entry->d_name || strncmp(end, ".log", 4) != 0 || run + 1 >= attempt) continue;
        mem_auto char *path = mem_printf("%s/%s", dir, entry->d_name);
        (void)remove(path);
    }
    if (d) closedir(d);
}

/* --- mounts --- */

static bool mounts_at(struct mp spec, const char *path)
{
    mp_each(it, mp_get(spec, "volumeMounts")) {
        if (mp_is(mp_get(it.value, "mountPath"), path)) return true;
    }
    return false;
}

static Cri__Propagation propagation(struct mp mount)
{
    struct mp said = mp_get(mount, "mountPropagation");
    return mp_is(said, "Bidirectional")     ? CRI__PROPAGATION__PROPAGATION_BIDIRECTIONAL
           : mp_is(said, "HostToContainer") ? CRI__PROPAGATION__PROPAGATION_HOST_TO_CONTAINER
                                            : CRI__PROPAGATION__PROPAGATION_PRIVATE;
}

static void add_mount(struct launch *l, struct str path, const struct volume_mount *at,
                      Cri__Propagation how)
{
    l->mounts[l->mount_count++] = (struct container_mount){
        .path = path,
        .host_path = arena_text(l->arena, str_of(at->host_path)),
        .readonly = at->readonly,
        .relabel = at->own,
        .is_image = at->is_image,
        .propagation = how,
    };
}

static int launch_mounts(struct launch *l, struct error *err)
{
    struct mp list = mp_get(l->spec, "volumeMounts");
    unsigned index = 0;
    int rc = 0;
    l->mounts = arena_array(l->arena, struct container_mount, mp_items(list).left + 2);
    for (struct mp_iter it = mp_items(list); rc == 0 && mp_iter_next(&it); index++) {
        struct volume_mount at = {0};
        rc = volumes_mount(&l->v.volumes, l->name, it.value, index, &l->env, &at, err);
        if (rc < 0) break;
        add_mount(l, mp_str(mp_get(it.value, "mountPath")), &at, propagation(it.value));
        struct mp mode = mp_get(it.value, "recursiveReadOnly");
        l->mounts[l->mount_count - 1].recursive =
            mp_is(mode, "Enabled") || mp_is(mode, "IfPossible");
        mem_free(at.host_path);
    }
    if (rc < 0) return rc;
    if (!mounts_at(l->spec, "/etc/hosts")) {
        mem_auto char *hosts = mem_printf("%s/hosts", l->v.dir);
        const struct volume_mount at = {.host_path = hosts, .own = true};
        add_mount(l, STR("/etc/hosts"), &at, CRI__PROPAGATION__PROPAGATION_PRIVATE);
    }
    struct str message = mp_str(mp_get(l->spec, "terminationMessagePath"));
    if (!message.n) message = STR("/dev/termination-log");
    mem_auto char *file = termination_file(&l->v, l->name, l->attempt);
    const struct volume_mount message_at = {.host_path = file, .own = true};
    add_mount(l, message, &message_at, CRI__PROPAGATION__PROPAGATION_PRIVATE);
    return termination_file_make(file, err);
}

/* Resolves the container's volumeDevices, which are persistent volumes with volumeMode Block. */
static int launch_devices(struct launch *l, struct error *err)
{
    struct mp list = mp_get(l->spec, "volumeDevices");
    int rc = 0;
    l->devices = arena_array(l->arena, struct container_device, mp_items(list).left + 1);
    for (struct mp_iter it = mp_items(list); rc == 0 && mp_iter_next(&it);) {
        struct volume_mount at = {0};
        rc = volumes_device(&l->v.volumes, it.value, &at, err);
        if (rc < 0) break;
        l->devices[l->device_count++] = (struct container_device){
            .path = mp_str(mp_get(it.value, "devicePath")),
            .host_path = arena_text(l->arena, str_of(at.host_path)),
            .readonly = at.readonly,
        };
        mem_free(at.host_path);
    }
    return rc;
}

/* --- the start --- */

/* Reports that an image is being pulled or unpacked, because both take a long time for large images. */
static void launch_on_image(void *ctx, const char *layout)
{
    const struct launch *l = ctx;
    struct str name = l->awaited;
    mem_auto char *text = mem_printf("%s image \"%.*s\"%s%s", layout ? "Unpacking" : "Pulling",
                                     STR_ARGS(name), layout ? " from " : "", layout ? layout : "");
    launch_event(l, false, "Pulling", "%s", text);
    l->p->waits(l->p->ctx, arena_text(l->arena, l->name), text);
}

/* Makes an image available, pulling it if necessary, and records Events about it. `wanted` is a map with the fields
 * image and imagePullPolicy. */
static int launch_image(struct launch *l, struct mp wanted, struct image *out, const char **reason,
                        struct error *err)
{
    unsigned pulled = 0;
    struct str name = mp_str(mp_get(wanted, "image"));
    l->awaited = name;
    const struct image_request request = {
        .pod = &l->v.context,
        .container = wanted,
        .cancel = l->p->cancel,
        .bringing = launch_on_image,
        .ctx = l,
    };
    *reason = "ErrImagePull";
    int rc = images_get(l->p->runtime->images, &request, out, &pulled, reason, err);
    if (rc < 0 && rc != E_GONE && !strcmp(*reason, "ErrImagePull"))
        launch_event(l, true, "Failed", "Failed to pull image \"%.*s\": %s", STR_ARGS(name),
                     err->text);
    if (rc < 0) return rc;
    if (pulled) {
        launch_event(l, false, "Pulled", "Successfully pulled image \"%.*s\" in %u.%03us",
                     STR_ARGS(name), pulled / 1000, pulled % 1000);
    } else {
        launch_event(l, false, "Pulled", "Container image \"%.*s\" already present on machine",
                     STR_ARGS(name));
    }
    return 0;
}

static int launch_volume_image(void *launch, struct mp source, struct image *out,
                               const char **reason, struct error *err)
{
    buf_auto struct buf wanted = BUF_INIT;
    record_write(&wanted, RECORD(FIELD_TEXT("image", mp_get(source, "reference")),
                                 FIELD_TEXT("imagePullPolicy", mp_get(source, "pullPolicy"))));
    return launch_image(launch, mp_read_buf(&wanted), out, reason, err);
}

static int launch_config(struct launch *l, Cri__ContainerConfig **out, const char **reason,
                         struct error *err)
{
    *reason = "CreateContainerConfigError";
    int rc = pod_environment_read_services(l->p, &l->v, err);
    if (rc == 0) rc = pod_env_make(&l->v.context, l->spec, &l->env, err);
    if (rc == 0 && l->env.warning)
        launch_event(l, true, "InvalidEnvironmentVariableNames", "%s", l->env.warning);
    if (rc == 0) rc = launch_mounts(l, err);
    if (rc == 0) rc = launch_devices(l, err);
    struct device_edits edits = {.arena = l->arena};
    if (rc == 0) rc = runtime_devices_edit(l->p, l->spec, &edits, &l->env, err);
    if (rc < 0) return rc;
    mem_auto char *profiles = mem_printf("%s/seccomp", l->p->runtime->dir);
    const struct container_plan plan = {
        .pod = &l->v.context,
        .node = &l->p->runtime->offer,
        .sandbox = l->v.sandbox,
        .container = l->spec,
        .attempt = l->attempt,
        .env = &l->env,
        .image = l->image.ref,
        .image_has_uid = l->image.has_uid,
        .image_uid = l->image.uid,
        .image_user = l->image.username,
        .mounts = l->mounts,
        .mount_count = l->mount_count,
        .devices = l->devices,
        .device_count = l->device_count,
        .device_edits = edits.first,
        .target_id = l->target[0] ? l->target : NULL,
        .seccomp_dir = arena_text(l->arena, str_of(profiles)),
    };
    return container_config_make(&plan, l->arena, out, reason, err);
}

static int launch_create(struct launch *l, struct container_made *out, const char **reason,
                         struct error *err)
{
    Cri__CreateContainerRequest request = CRI__CREATE_CONTAINER_REQUEST__INIT;
    Cri__CreateContainerResponse *answer = NULL;
    const struct cri_options options = {.cancel = l->p->cancel};
    const char *warning;
    int rc = launch_config(l, &request.config, reason, err);
    if (rc < 0) return rc;
    label_node(l->p->runtime, l->arena, &request.config->labels, &request.config->n_labels);
    *reason = "CreateContainerError";
    request.pod_sandbox_id = (char *)l->p->brief->sandbox;
    rc = sandbox_config(l->p, &l->v, 0, l->arena, &request.sandbox_config, &warning, err);
    if (rc == 0)
        rc = cri_call(l->p->runtime->cri, CRI_CREATE_CONTAINER, &request, &options, &answer, err);
    if (rc < 0 || !answer) return rc;
    snprintf(out->id, sizeof out->id, "%s", answer->container_id);
    cri_answer_free(answer);
    launch_event(l, false, "Created", "Created container %.*s", STR_ARGS(l->name));
    return 0;
}

static void take_user(const Cri__ContainerUser *user, struct container_made *out)
{
    buf_auto struct buf text = BUF_INIT;
    const Cri__LinuxContainerUser *ids = user ? user->of_linux : NULL;
    if (!ids) return;
    buf_printf(&text, "%lld %lld", (long long)ids->uid, (long long)ids->gid);
    for (size_t i = 0; i < ids->n_supplemental_groups; i++)
        buf_printf(&text, " %lld", (long long)ids->supplemental_groups[i]);
    /* No user is reported rather than one that lacks some of its groups. */
    if (text.len < sizeof out->user) memcpy(out->user, text.data, text.len + 1);
}

static void read_image_id(const struct launch *l, struct container_made *out)
{
    Cri__ContainerRequest request = CRI__CONTAINER_REQUEST__INIT;
    Cri__ContainerStatusResponse *answer = NULL;
    request.container_id = out->id;
    int rc = cri_call(l->p->runtime->cri, CRI_CONTAINER_STATUS, &request, NULL, &answer, NULL);
    if (rc == 0 && answer->status)
        snprintf(out->image_id, sizeof out->image_id, "%s", answer->status->image_ref);
    if (rc == 0 && answer->status) take_user(answer->status->user, out);
    cri_answer_free(answer);
}

static bool is_cancelled(const struct runtime_pod *p)
{
    struct pollfd fd = {.fd = p->cancel, .events = POLLIN};
    return p->cancel > 0 && poll(&fd, 1, 0) > 0;
}

/* The postStart hook blocks the pod's next step. If the hook fails, the container is stopped. */
static void run_post_start(const struct launch *l, const char *id)
{
    struct buf buf_auto text = BUF_INIT;
    struct mp hook = mp_path(l->spec, "lifecycle.postStart");
    if (hook.type != MP_MAP) return;
    const struct probe_call call = {
        .cri = l->p->runtime->cri,
        .container_id = id,
        .pod_ip = l->v.context.pod_ip,
        .container = l->spec,
        .handler = hook,
        .hook = true,
        .cancel = l->p->cancel,
    };
    bool good = probe_run(&call, &text) == PROBE_GOOD;
    /* A hook that was canceled is not a failure. The pod is then terminating, which stops the container anyway. */
    if (good || is_cancelled(l->p)) return;
    launch_event(l, true, "FailedPostStartHook", "PostStartHook failed");
    int64_t grace_s = mp_i64(mp_path(l->v.context.body, "spec.terminationGracePeriodSeconds"), 30);
    const struct container_to_stop stop = {arena_text(l->arena, l->name), id,
                                           "FailedPostStartHook"};
    runtime_stop(l->p, &stop, 1,
                 grace_s < 0      ? 0
                 : grace_s > 3600 ? 3600000
                                  : (unsigned)grace_s * 1000);
}

static int launch_start(struct launch *l, struct container_made *out, const char **reason,
                        struct error *err)
{
    Cri__ContainerRequest request = CRI__CONTAINER_REQUEST__INIT;
    request.container_id = out->id;
    *reason = "StartError";
    int rc = cri_call(l->p->runtime->cri, CRI_START_CONTAINER, &request, NULL, NULL, err);
    read_image_id(l, out);
    out->lacks_log_link =
        !node_files_link_log(l->p, arena_text(l->arena, l->name), l->attempt, out->id);
    if (rc < 0) return rc;
    launch_event(l, false, "Started", "Started container %.*s", STR_ARGS(l->name));
    run_post_start(l, out->id);
    return 0;
}

static int launch_take_over(const struct launch *l, struct container_made *out)
{
    read_image_id(l, out);
    return 0;
}

static int launch_again(struct launch *l, struct container_made *out, const char **reason,
                        struct error *err)
{
    const struct image_volume_request volumes = {l->p, &l->v, l->spec, launch_volume_image, l};
    int rc = volumes_make_rest(&l->v.volumes, l->spec, err);
    if (rc == 0) rc = launch_image(l, l->spec, &l->image, reason, err);
    if (rc == 0) volumes_release(&l->v.volumes, l->name);
    if (rc == 0) rc = image_volumes_mount(&volumes, reason, err);
    if (rc == 0) rc = launch_create(l, out, reason, err);
    if (rc == 0) rc = launch_start(l, out, reason, err);
    return rc;
}

int runtime_start(const struct runtime_pod *p, const char *container, unsigned attempt,
                  struct container_made *out, const char **reason, struct error *err)
{
    struct launch l = {.p = p, .name = str_of(container), .attempt = attempt};
    *out = (struct container_made){0};
    *reason = "CreateContainerConfigError";
    l.spec = container_spec(p->brief, l.name);
    if (l.spec.type != MP_MAP) return error_set(err, E_NOTFOUND, "no such container");
    struct str image = mp_str(mp_get(l.spec, "image"));
    snprintf(out->image, sizeof out->image, "%.*s", STR_ARGS(image));
    l.arena = arena_new();
    pod_environment_open(p, &l.v);
    mem_auto char *logs = mem_printf("%s/%s", l.v.log_dir, container);
    remove_old_logs(logs, attempt);
    int rc = remove_earlier_runs(&l, out, err);
    if (rc == 0) rc = sandbox_offer_read(p, &l.v.sandbox, err);
    out->recursive_read_only = l.v.sandbox.features & NODE_RECURSIVE_READ_ONLY;
    if (rc == 0) rc = out->id[0] ? launch_take_over(&l, out) : launch_again(&l, out, reason, err);
    pod_env_free(&l.env);
    image_free(&l.image);
    pod_environment_close(&l.v);
    arena_free(l.arena);
    return rc;
}
