#include "node/cri/cri.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/metric_text.h"
#include "node/cri/grpc_message.h"

#include <ctype.h>
#include <inttypes.h>

/* The extra time that the runtime gets to report the timeout of an ExecSync command. The kubelet allows the same. */
enum { AFTER_EXEC_MS = 120000 };

static const struct cri_method_info {
    const char *name, *path;
    const ProtobufCMessageDescriptor *answer;
    unsigned timeout_ms;
} methods[] = {
#define X(constant, service, method, response, deadline)                                           \
    [constant] = {.name = #method,                                                                 \
                  .path = "/runtime.v1." #service "Service/" #method,                              \
                  .answer = &cri__##response##__descriptor,                                        \
                  .timeout_ms = deadline},
    CRI_METHODS(X)
#undef X
};

/* The metrics of each method. */
static struct {
    struct histogram times;
    atomic_uint_least64_t failed;
} counts[] = {
#define X(constant, service, name, answer, deadline)                                               \
    [constant] = {.times.scale = &histogram_requests},
    CRI_METHODS(X)
#undef X
};

struct cri {
    char *socket;
};

struct cri *cri_new(const char *socket)
{
    struct cri *c = mem_new(struct cri);
    c->socket = mem_strdup(socket);
    return c;
}

void cri_free(struct cri *c)
{
    if (c) mem_free(c->socket);
    mem_free(c);
}

const char *cri_socket(const struct cri *c)
{
    return c->socket;
}

/* Returns the deadline of a call. StopContainer and ExecSync also get the timeout that their request specifies. */
static unsigned call_timeout_ms(enum cri_method method, const void *request)
{
    int64_t more_s = 0;
    unsigned ms = methods[method].timeout_ms;
    if (method == CRI_STOP_CONTAINER) {
        more_s = ((const Cri__StopContainerRequest *)request)->timeout;
    } else if (method == CRI_EXEC_SYNC) {
        more_s = ((const Cri__ExecSyncRequest *)request)->timeout;
        if (more_s > 0) ms = AFTER_EXEC_MS;
    }
    /* A deadline beyond 49 days does not fit into 32 bits, so the call gets none. */
    if (more_s > (int64_t)(UINT32_MAX - ms) / 1000) return 0;
    return more_s > 0 ? ms + (unsigned)more_s * 1000 : ms;
}

static int call_method(const struct cri *c, enum cri_method method, const void *request,
                       const struct cri_options *options, void *answer, struct error *err)
{
    const struct cri_method_info *m = &methods[method];
    struct grpc_request call = {
        .address = c->socket,
        .path = m->path,
        .timeout_ms =
            options && options->timeout_ms ? options->timeout_ms : call_timeout_ms(method, request),
        .cancel = options ? options->cancel : 0,
    };
    return grpc_call_message(&call, request, m->answer, answer, err);
}

int cri_call_containerd(const struct cri *c, const char *path, const void *request,
                        const ProtobufCMessageDescriptor *answer_type, void *answer,
                        struct error *err)
{
    enum { TIMEOUT_MS = 120000 };
    const struct grpc_request call = {.address = c->socket,
                                      .path = path,
                                      .containerd_namespace = "k8s.io",
                                      .timeout_ms = TIMEOUT_MS};
    return grpc_call_message(&call, request, answer_type, answer, err);
}

int cri_call(const struct cri *c, enum cri_method method, const void *request,
             const struct cri_options *options, void *answer, struct error *err)
{
    uint64_t began_us = clock_now_us();
    int rc = call_method(c, method, request, options, answer, err);
    histogram_add(&counts[method].times, clock_now_us() - began_us);
    if (rc < 0) atomic_fetch_add_explicit(&counts[method].failed, 1, memory_order_relaxed);
    return rc;
}

/* Writes the kubelet's operation_type label for a method. For example, "ListPodSandbox" becomes "list_podsandbox". */
static void put_operation(const char *name, struct buf *out)
{
    buf_clear(out);
    buf_puts(out, "operation_type=\"");
    for (const char *p = name; *p; p++) {
        bool begins = p > name && isupper((unsigned char)*p);
        if (begins && strncmp(p, "Sandbox", 7) != 0) buf_putc(out, '_');
        buf_putc(out, (char)tolower((unsigned char)*p));
    }
    buf_putc(out, '"');
}

void cri_put_metrics(struct buf *out)
{
    static const struct {
        const char *name, *type, *help;
    } stats[] = {
        {.name = "kubelet_runtime_operations_total",
         .type = "counter",
         .help = "Calls to the container runtime."},
        {.name = "kubelet_runtime_operations_errors_total",
         .type = "counter",
         .help = "Failed calls to the container runtime."},
        {.name = "kubelet_runtime_operations_duration_seconds",
         .type = "histogram",
         .help = "Duration of calls to the container runtime."},
    };
    buf_auto struct buf label = BUF_INIT;
    for (int k = 0; k < 3; k++) {
        metric_begin(out, stats[k].name, stats[k].type, stats[k].help);
        for (size_t i = 0; i < COUNT_OF(counts); i++) {
            uint64_t calls = histogram_count(&counts[i].times),
                     failed = atomic_load(&counts[i].failed);
            if (!calls) continue;
            put_operation(methods[i].name, &label);
            if (k == 2)
                metric_put_histogram(out, stats[k].name, label.data, &counts[i].times);
            else
                buf_printf(out, "%s{%s} %" PRIu64 "\n", stats[k].name, label.data,
                           k ? failed : calls);
        }
    }
}

void cri_answer_free(void *answer)
{
    grpc_message_free(answer);
}
