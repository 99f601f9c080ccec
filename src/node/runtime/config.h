/* Translates a pod's spec into what the runtime is asked for: the configurations of its sandbox and
 * of each container. Pure: all that comes from the machine, the runtime or the masters is passed in.
 * The results live in the caller's arena. What the spec asks for and the node cannot do is an error
 * with the kubelet's words. */
#ifndef LOGSHIP_NODE_RUNTIME_CONFIG_H
#define LOGSHIP_NODE_RUNTIME_CONFIG_H

#include "base/arena.h"
#include "node/cri/cri.h"
#include "node/host/cgroup.h"
#include "node/pod/pod_env.h"

/* What a node offers to its pods. */
struct node_offer {
    int64_t memory;             /* of the machine, in bytes */
    const char *resolv_conf;    /* the text of the machine's file for its pods */
    const char *cluster_dns;    /* address of the cluster's name server; NULL: it has none, and pods
                                   use the machine's */
    const char *cluster_domain; /* NULL: cluster.local */
    bool apparmor, selinux;     /* does the kernel have it? */
    bool no_limits, unified;    /* as in struct cgroups */
};

struct sandbox_plan {
    const struct pod_context *pod;
    const struct node_offer *node;
    unsigned attempt;
    const char *log_directory, *cgroup_parent;
};
/* *warning (in the arena): a text for an Event, such as too many DNS servers; or NULL. */
int sandbox_config_make(const struct sandbox_plan *plan, struct arena *arena,
                        Cri__SandboxConfig **out, const char **warning, struct error *err);
/* E_DENIED: the pod wants a sysctl that could disturb other pods, or the node's own. A kubelet ends
 * such a pod at once: phase Failed, reason SysctlForbidden. */
int pod_sysctls_check(struct mp spec, struct error *err);

struct container_mount {
    struct str path; /* in the container */
    const char *host_path;
    bool readonly;
    bool relabel; /* for SELinux: files that only this pod uses */
    Cri__Propagation propagation;
};

struct container_device {
    struct str path; /* in the container */
    const char *host_path;
    bool readonly;
};

struct container_plan {
    const struct pod_context *pod;
    const struct node_offer *node;
    struct mp container; /* an element of containers, initContainers or ephemeralContainers */
    unsigned attempt;
    const struct pod_env *env;
    const char *image;  /* its id or reference in the runtime */
    bool image_has_uid; /* the image's user: a number, or a name ("" if none) */
    int64_t image_uid;
    const char *image_user;
    const struct container_mount *mounts;
    size_t mount_count;
    const struct container_device *devices; /* for its volumeDevices */
    size_t device_count;
    const char *target_id;   /* the id of targetContainerName's container, or NULL */
    const char *seccomp_dir; /* directory of Localhost profiles */
};
/* On failure *reason is a waiting reason of Kubernetes (CreateContainerConfigError). */
int container_config_make(const struct container_plan *plan, struct arena *arena,
                          Cri__ContainerConfig **out, const char **reason, struct error *err);
/* The CPU, memory and OOM score of a container. Only pod, node and container of the plan are read. */
Cri__Resources *config_resources(const struct container_plan *plan, struct arena *arena);
/* Changes if a running container no longer matches its spec: by name and image. It is the
 * annotation io.kubernetes.container.hash, in hexadecimal digits. */
uint32_t container_hash(struct mp container);

/* The pod's cgroup below the root of the hierarchies: "/kubepods/burstable/podUID". Classes compete
 * as groups: /kubepods/burstable needs the sum of its pods' cpu_shares, /kubepods/besteffort 2. */
void pod_cgroup_path(const struct pod_context *pod, struct buf *out);
/* Its limits: CPU and memory each only if all containers have one. */
struct cgroup_limits pod_cgroup_limits(struct mp spec);

/* The text of the pod's /etc/hosts, once it has its address. machine: the machine's own file, used
 * with hostNetwork. */
void pod_hosts_file(const struct pod_context *pod, struct str machine, const char *cluster_domain,
                    struct buf *out);
/* The name of the machine that the pod's containers see: spec.hostname or the pod's name, cut to 63
 * characters, with the domain if setHostnameAsFQDN says so. E_TOOBIG: then it is too long. */
int pod_hostname(const struct pod_context *pod, const char *cluster_domain, struct buf *out,
                 struct error *err);

#endif
