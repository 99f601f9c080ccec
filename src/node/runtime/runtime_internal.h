/* Declarations shared by the files in src/node/runtime that implement runtime.h: runtime.c (the connection to the
 * runtime), pod_context.c (the pod's data for configuration and volumes), sandbox.c, container.c, container_stop.c,
 * termination.c and listing.c, among others. */
#pragma once

#include "node/cri/containerd.h"
#include "node/pod/pod_env.h"
#include "node/runtime/config.h"
#include "node/runtime/images.h"
#include "node/runtime/node_files.h"
#include "node/runtime/runtime.h"
#include "node/runtime/runtime_devices.h"
#include "node/volumes/volumes.h"

#include <pthread.h>

#define LABEL_NODE "logship.io/node"
#define LABEL_UID  "io.kubernetes.pod.uid"

struct runtime {
    struct cri *cri;
    char *dir, *node, *version, *name, *resolv_conf;
    /* The node's IP address, and its address in the other family or NULL. */
    _Atomic istr address, other_address;
    /* The address of the node's DNS server for pods, or NULL if there is none. */
    _Atomic istr cluster_dns;
    pthread_mutex_t lock; /* Protects containerd.network. */
    /* The options of the containerd that the node starts itself. Their strings are owned by `texts`. */
    struct containerd_options containerd;
    char *texts[3];
    bool own;
    bool installed; /* The node uses the machine's standard paths, such as /var/log/pods. */
    struct node_files files;
    struct images *images;
    struct node_api *api;
    struct csi *csi; /* The node's CSI drivers, or NULL. */
    struct device_sources devices;
    struct node_offer offer;
    struct buf huge_pages; /* The storage for offer.huge_pages. */
    _Atomic istr features; /* The encoded result of runtime_features, or NULL. */
    atomic_bool kernel_maps_ids;
    _Atomic uint64_t id_maps_probe_ms; /* When a failed probe of ID mappings is repeated. */
    struct node_amounts allocatable;
    int64_t pods_memory; /* This is as in struct runtime_options. */
    struct pid_policy pids;
    struct cgroups cgroups;
};

/* Returns whether the runtime can run pods. Only the conditions RuntimeReady and NetworkReady decide this, and their
 * failures are appended to `why`. Other conditions that are false, such as ContainerdHasNoDeprecationWarnings, are
 * appended to `advice`. */
bool runtime_conditions_hold(const Cri__Conditions *status, struct buf *why, struct buf *advice);
/* Returns whether NetworkReady is false although RuntimeReady is not. */
bool runtime_conditions_lack_only_network(const Cri__Conditions *status);

/* A pod in the form that the configuration and volume code needs. Its slices point into the pod_brief. */
struct pod_environment {
    struct pod_context context;
    struct volumes volumes;
    struct sandbox_offer sandbox; /* It is set only while a sandbox or container is created. */
    char *dir, *log_dir, *disk, *memory, *storage, *kubelet;
    struct pod_addresses addresses;
    struct buf services;
};
void pod_environment_open(const struct runtime_pod *p, struct pod_environment *v);
/* Returns DIR/logs/NS_POD_UID, which is the directory of the pod's logs or a link to it. The caller frees the result
 * with mem_free. */
char *pod_logs_entry(const struct runtime_pod *p);
/* Fetches the Services from which the pod's environment variables are generated. If that fails, it uses those
 * that it last fetched for this pod. */
MUST_CHECK int pod_environment_read_services(const struct runtime_pod *p, struct pod_environment *v,
                                             struct error *err);
/* Sets the pod's addresses from those of its sandbox. `more` holds any additional ones, separated by spaces. */
void pod_environment_addresses(const struct runtime *r, struct pod_environment *v, const char *ip,
                               const char *more);
void pod_environment_close(struct pod_environment *v);

/* Returns the spec of the named regular, init or ephemeral container, or MP_END if there is none. */
struct mp container_spec(const struct pod_brief *p, struct str name);

/* A label selector for CRI list calls. It selects this node's objects, or only those of one pod if a UID is given. */
struct label_filter {
    Cri__Entry node, uid;
    Cri__Entry *entries[2];
    size_t count;
};
void label_filter_make(const struct runtime *r, const char *uid, struct label_filter *out);

/* Adds the label that identifies this node to the labels of a sandbox or container configuration. */
void label_node(const struct runtime *r, struct arena *arena, Cri__Entry ***labels, size_t *count);
/* Builds the sandbox's configuration, which the CRI also requires when creating each container. */
int sandbox_config(const struct runtime_pod *p, const struct pod_environment *v, unsigned attempt,
                   struct arena *arena, Cri__SandboxConfig **out, const char **warning,
                   struct error *err);

/* Appends the path of the pod's cgroup, relative to the cgroup root. */
void runtime_pod_cgroup(const struct runtime *r, const struct pod_context *pod, struct buf *out);
/* Appends the path of a container's cgroup, relative to the cgroup root. */
void runtime_container_cgroup(const struct runtime *r, const struct pod_brief *p, const char *id,
                              struct buf *out);
/* Stores how much more memory all pods together may use before they reach the limit of their cgroup. Returns false if
 * no memory is reserved or the cgroup does not exist. */
bool runtime_pods_memory_left(const struct runtime *r, int64_t *out);
/* Returns whether cgroups can limit swap. Call it before the cgroup driver is set. */
bool runtime_has_swap_accounting(const struct cgroups *c);
/* Creates the pod's cgroup or updates its limits, and then updates the cgroups of the QoS classes and of all pods. */
int runtime_make_cgroup(const struct runtime *r, const struct pod_context *pod, struct error *err);
/* Limits a new pod to the huge pages that it asks for, which may be none. */
int runtime_limit_huge_pages(const struct runtime *r, const struct pod_context *pod,
                             struct error *err);
/* Updates the limit on the process IDs of all pods together (pod_pids.c). */
int runtime_limit_all_pids(const struct runtime *r, struct error *err);
/* Gives the pod's cgroup at `path` its first limit on process IDs. */
void runtime_limit_new_pod_pids(const struct runtime *r, const char *path);

/* The arguments of image_volumes_mount (image_volumes.c), which mounts the image volumes that a container uses unless
 * its sandbox already has them. On failure, it sets *reason like runtime_start. */
struct image_volume_request {
    const struct runtime_pod *pod;
    const struct pod_environment *environment;
    struct mp container;
    /* Finds or pulls the image of a volume's `source`, like images_get. */
    int (*get_image)(void *ctx, struct mp source, struct image *out, const char **reason,
                     struct error *err);
    void *ctx;
};
int image_volumes_mount(const struct image_volume_request *request, const char **reason,
                        struct error *err);

/* Stops all sandboxes of a pod along with their containers, and removes them unless `keep` is set. */
int sandboxes_stop(const struct runtime_pod *p, bool keep, struct error *err);

/* Returns the path of the host file that is mounted into a container for its termination message. The caller frees the
 * result with mem_free. */
char *termination_file(const struct pod_environment *v, struct str container, unsigned attempt);
int termination_file_make(const char *file, struct error *err);
/* Reads the termination message of a container that has exited. This is the end of its message file. If that is empty,
 * the container failed, and the policy is FallbackToLogsOnError, it is the end of its log. */
void termination_read(const struct pod_environment *v, struct mp container, unsigned attempt,
                      bool failed, char *out, size_t n);
