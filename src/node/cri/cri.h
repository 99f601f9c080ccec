/* A client for container runtimes such as containerd and CRI-O. It uses the Container Runtime Interface (CRI v1), which
 * is gRPC over a Unix socket. cri.proto defines the messages, and their C types (Cri__*) are generated.
 *
 * Each call blocks its thread, and any number of threads may call concurrently. When a call is interrupted by its
 * deadline or by `cancel`, the runtime also abandons the work, so each method has a long default deadline. List,
 * Status, Stop and Remove calls are safe to retry. After a failed Run, Create or Start call, check the lists first. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "cri.pb-c.h"

/* The CRI methods. Each row is X(constant, service, method name, response type, default deadline in ms or 0 for
 * none). */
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
    /* Without overlayfs, CreateContainer copies the whole image. */                               \
    X(CRI_CREATE_CONTAINER, Runtime, CreateContainer, create_container_response, 900000)           \
    X(CRI_START_CONTAINER, Runtime, StartContainer, nothing, 120000)                               \
    X(CRI_STOP_CONTAINER, Runtime, StopContainer, nothing,                                         \
      120000) /* The pod's grace period is added to this deadline. */                              \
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

/* A handle that holds only the address of a runtime. No connection stays open between calls. */
struct cri;
struct cri *cri_new(const char *socket);
void cri_free(struct cri *c);
const char *cri_socket(const struct cri *c);

struct cri_options {
    unsigned timeout_ms; /* The call's deadline, or 0 for the method's default. */
    /* A descriptor that cancels the call when it becomes readable, or 0 for none. */
    int cancel;
};

/* Sends `request`, which is one of the generated messages, and waits for the response. It stores a pointer to the
 * response in *answer, and the caller frees that with cri_answer_free. `answer` and `options` may be NULL.
 *
 * Returns E_NOTFOUND if the container, sandbox or image does not exist; E_TIMEOUT if a deadline passed, including that
 * of a command in the container; E_CLOSED if the runtime is unreachable; and E_GONE if the call was canceled. E_TOOBIG,
 * E_INVALID and E_UNSUPPORTED are also possible. Every other failure is E_IO, because runtimes provide only a message
 * and no finer code. Base decisions on the state of sandboxes and containers, not on that message. */
int cri_call(const struct cri *c, enum cri_method method, const void *request,
             const struct cri_options *options, void *answer, struct error *err);
/* Calls a method of containerd's native API, in the containerd namespace of Kubernetes (k8s.io). */
int cri_call_containerd(const struct cri *c, const char *path, const void *request,
                        const ProtobufCMessageDescriptor *answer_type, void *answer,
                        struct error *err);
void cri_answer_free(void *answer); /* `answer` may be NULL. */
/* Appends the number, failures and durations of this process's CRI calls, under the kubelet's metric names
 * (base/metric_text.h). Any thread may call it. */
void cri_put_metrics(struct buf *out);
