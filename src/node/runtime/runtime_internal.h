/* Internal to src/node/runtime: runtime.c (the runtime itself), pod_context.c (what config and volumes
 * need to know of a pod), sandbox.c, container.c, container_stop.c, termination.c, listing.c. */
#ifndef LOGSHIP_NODE_RUNTIME_RUNTIME_INTERNAL_H
#define LOGSHIP_NODE_RUNTIME_RUNTIME_INTERNAL_H

#include "node/cri/containerd.h"
#include "node/pod/pod_env.h"
#include "node/runtime/config.h"
#include "node/runtime/images.h"
#include "node/runtime/runtime.h"
#include "node/volumes/volumes.h"

#include <pthread.h>

#define LABEL_NODE "logship.io/node"
#define LABEL_UID  "io.kubernetes.pod.uid"

struct runtime {
    struct cri *cri;
    char *dir, *node, *version, *name, *resolv_conf;
    _Atomic istr address;                 /* of the node */
    _Atomic istr cluster_dns;             /* the node's server for names; NULL: none */
    pthread_mutex_t lock;                 /* of containerd.network */
    struct containerd_options containerd; /* of the node's own; texts in `texts` */
    char *texts[3];
    bool own;
    struct images *images;
    struct node_api *api;
    struct csi *csi; /* or NULL */
    struct node_offer offer;
    struct node_amounts allocatable;
    struct cgroups cgroups;
};

/* Can it run pods? Only the conditions RuntimeReady and NetworkReady decide; others, such as
 * ContainerdHasNoDeprecationWarnings, go into `advice` if they do not hold. */
bool runtime_conditions_hold(const Cri__Conditions *status, struct buf *why, struct buf *advice);

/* The pod as the pure parts see it; the slices point into the brief. */
struct pod_environment {
    struct pod_context context;
    struct volumes volumes;
    char *dir, *log_dir, *disk, *memory, *storage;
    char ips[240];
    struct buf services;
};
void pod_environment_open(const struct runtime_pod *p, struct pod_environment *v);
/* Reads the Services for environment variables. */
int pod_environment_read_services(const struct runtime_pod *p, struct pod_environment *v,
                                  struct error *err);
/* more: further addresses, separated by spaces. */
void pod_environment_addresses(struct pod_environment *v, const char *ip, const char *more);
void pod_environment_close(struct pod_environment *v);

/* A container's spec, from any of the three lists; MP_END: there is none. */
struct mp container_spec(const struct pod_brief *p, struct str name);

/* The label for the lists: of this node, and of one pod if uid is given. */
struct label_filter {
    Cri__Entry node, uid;
    Cri__Entry *entries[2];
    size_t count;
};
void label_filter_make(const struct runtime *r, const char *uid, struct label_filter *out);

/* Adds the label of this node to a configuration's. */
void label_node(const struct runtime *r, struct arena *arena, Cri__Entry ***labels, size_t *count);
/* The sandbox's configuration, which also each container is created with. */
int sandbox_config(const struct runtime_pod *p, const struct pod_environment *v, unsigned attempt,
                   struct arena *arena, Cri__SandboxConfig **out, const char **warning,
                   struct error *err);

/* pod_cgroups.c. The first two append a path from the root of the hierarchies. */
void runtime_pod_cgroup(const struct runtime *r, const struct pod_context *pod, struct buf *out);
void runtime_container_cgroup(const struct runtime *r, const struct pod_brief *p, const char *id,
                              struct buf *out);
int runtime_make_cgroup(const struct runtime *r, const struct pod_context *pod, struct error *err);

/* image_volumes.c: mounts the image volumes that a container uses, unless its sandbox has them
 * already. On failure *reason is as for runtime_start. */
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

/* Ends and removes all sandboxes of a pod, with their containers. keep: only stops them. */
int sandboxes_end(const struct runtime_pod *p, bool keep, struct error *err);

/* The file for a container's termination message, mounted into it. */
char *termination_file(const struct pod_environment *v, struct str container, unsigned attempt);
int termination_file_make(const char *file, struct error *err);
/* The message after the container's end: the end of the file, or of its log if the spec says so. */
void termination_read(const struct pod_environment *v, struct mp container, unsigned attempt,
                      bool failed, char *out, size_t n);

#endif
