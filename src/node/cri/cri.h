/* Calls of a container runtime (containerd, CRI-O) through the Container Runtime Interface, CRI v1:
 * gRPC over a unix socket. cri.proto has the messages; their C types are generated (Cri__*).
 *
 * Each call blocks its thread; any number of threads may call at a time. A call that is cut short by
 * its deadline or by `cancel` also ends the runtime's work on it, so deadlines are long: the usual
 * ones are set for each method. Lists, Status, Stop and Remove calls may simply be repeated; after
 * a failed Run, Create or Start look at the lists first. */
#ifndef LOGSHIP_NODE_CRI_CRI_H
#define LOGSHIP_NODE_CRI_CRI_H

#include "base/buf.h"
#include "base/error.h"
#include "cri.pb-c.h"

/* X(constant, service, name in the protocol, answer's type, deadline in ms; 0: none) */
#define CRI_METHODS(X)                                                                             \
    X(CRI_VERSION, Runtime, Version, version_response, 10000)                                      \
    X(CRI_STATUS, Runtime, Status, status_response, 120000)                                        \
    X(CRI_RUNTIME_CONFIG, Runtime, RuntimeConfig, runtime_config_response, 120000)                 \
    X(CRI_UPDATE_RUNTIME_CONFIG, Runtime, UpdateRuntimeConfig, nothing, 120000)                    \
    X(CRI_RUN_POD_SANDBOX, Runtime, RunPodSandbox, run_pod_sandbox_response, 240000)               \
    X(CRI_STOP_POD_SANDBOX, Runtime, StopPodSandbox, nothing, 120000)                              \
    X(CRI_REMOVE_POD_SANDBOX, Runtime, RemovePodSandbox, nothing, 120000)                          \
    X(CRI_POD_SANDBOX_STATUS, Runtime, PodSandboxStatus, sandbox_status_response, 120000)          \
    X(CRI_LIST_POD_SANDBOX, Runtime, ListPodSandbox, list_pod_sandbox_response, 120000)            \
    /* Without overlay file systems it copies the image. */                                        \
    X(CRI_CREATE_CONTAINER, Runtime, CreateContainer, create_container_response, 900000)           \
    X(CRI_START_CONTAINER, Runtime, StartContainer, nothing, 120000)                               \
    X(CRI_STOP_CONTAINER, Runtime, StopContainer, nothing, 120000) /* plus the grace period */     \
    X(CRI_REMOVE_CONTAINER, Runtime, RemoveContainer, nothing, 120000)                             \
    X(CRI_LIST_CONTAINERS, Runtime, ListContainers, list_containers_response, 120000)              \
    X(CRI_CONTAINER_STATUS, Runtime, ContainerStatus, container_status_response, 120000)           \
    X(CRI_UPDATE_CONTAINER_RESOURCES, Runtime, UpdateContainerResources, nothing, 120000)          \
    X(CRI_REOPEN_CONTAINER_LOG, Runtime, ReopenContainerLog, nothing, 120000)                      \
    X(CRI_EXEC_SYNC, Runtime, ExecSync, exec_sync_response, 0)                                     \
    X(CRI_EXEC, Runtime, Exec, stream_response, 120000)                                            \
    X(CRI_ATTACH, Runtime, Attach, stream_response, 120000)                                        \
    X(CRI_PORT_FORWARD, Runtime, PortForward, stream_response, 120000)                             \
    X(CRI_LIST_CONTAINER_STATS, Runtime, ListContainerStats, list_container_stats_response,        \
      120000)                                                                                      \
    X(CRI_LIST_IMAGES, Image, ListImages, list_images_response, 120000)                            \
    X(CRI_IMAGE_STATUS, Image, ImageStatus, image_status_response, 120000)                         \
    X(CRI_PULL_IMAGE, Image, PullImage, pull_image_response, 0)                                    \
    X(CRI_REMOVE_IMAGE, Image, RemoveImage, nothing, 120000)                                       \
    X(CRI_IMAGE_FS_INFO, Image, ImageFsInfo, image_fs_info_response, 120000)

enum cri_method {
#define X(constant, service, name, answer, deadline) constant,
    CRI_METHODS(X)
#undef X
};

struct cri; /* a runtime's address; no connection is kept */
struct cri *cri_new(const char *socket);
void cri_free(struct cri *c);
const char *cri_socket(const struct cri *c);

struct cri_options {
    unsigned timeout_ms; /* 0: the method's own */
    int cancel;          /* a descriptor that becomes readable when the call is to end; 0: none */
};

/* Sends `request`, one of the generated messages, and waits for the answer. *answer is the
 * method's answer, to be freed with cri_answer_free; answer may be NULL. options may be NULL.
 *
 * E_NOTFOUND: no such container, sandbox or image. E_TIMEOUT: a deadline passed, also that of a
 * command in the container. E_CLOSED: the runtime is not there. E_GONE: cancelled. E_TOOBIG,
 * E_INVALID, E_UNSUPPORTED. E_IO: all else; runtimes give no finer codes, only a text: decide by
 * the state of sandboxes and containers, not by text. */
int cri_call(const struct cri *c, enum cri_method method, const void *request,
             const struct cri_options *options, void *answer, struct error *err);
/* Calls a method of containerd's own API, in the namespace of Kubernetes' containers. */
int cri_call_containerd(const struct cri *c, const char *path, const void *request,
                        const ProtobufCMessageDescriptor *answer_type, void *answer,
                        struct error *err);
void cri_answer_free(void *answer); /* NULL is fine */
/* Appends how many calls this process has made, how many failed and how long they took, under the names of kubelets
 * (base/metric_text.h). Any thread. */
void cri_put_metrics(struct buf *out);

#endif
