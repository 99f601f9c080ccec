/* Runs one probe or lifecycle hook of a container once. The action is a command in the container, an HTTP request, a
 * TCP connection, a gRPC health check or a sleep. The caller decides when to run it and how to act on the result. The
 * call blocks and is meant for worker threads; any number of calls may run concurrently. */
#pragma once

#include "base/buf.h"
#include "node/cri/cri.h"
#include "node/pod/pod_probe.h"

struct probe_call {
    const struct cri *cri;
    const char *container_id; /* The container's ID in the runtime. */
    /* The pod's address, which is the node's if the pod uses hostNetwork. */
    const char *pod_ip;
    struct mp container; /* The container's spec, which is used to resolve named ports. */
    /* The spec of a probe (such as livenessProbe) or a hook (such as lifecycle.preStop). It contains one of exec,
     * httpGet, tcpSocket, grpc or sleep. */
    struct mp handler;
    /* The handler is a hook. An HTTP hook succeeds with any status, while a probe needs 200 to 399. */
    bool hook;
    unsigned timeout_ms; /* The timeout, or 0 for none. */
    int cancel; /* A file descriptor that becomes readable to cancel the call, or 0 for none. */
};

/* Runs the handler and appends the message that the kubelet would report, such as "HTTP probe failed with statuscode:
 * 500" or the command's output. The message is valid UTF-8 of at most 10 KiB. */
enum probe_result probe_run(const struct probe_call *call, struct buf *text);
