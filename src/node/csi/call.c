/* Performs a single gRPC call to a CSI driver or to its registrar. */
#include "node/csi/csi_internal.h"

#include "node/cri/grpc.h"

enum { REGISTRAR_MS = 10000, CUT_SECRET_LEAST = 4 };

#define REGISTRATION "/pluginregistration.Registration/"
#define NODE         "/csi.v1.Node/"

static const struct csi_method_info {
    const char *path;
    const ProtobufCMessageDescriptor *answer;
    /* An upper limit for the call's deadline, or 0 to use csi_times.call_ms alone. */
    unsigned most_ms;
} csi_methods[] = {
    [CSI_GET_INFO] = {.path = REGISTRATION "GetInfo",
                      .answer = &csi__plugin_info__descriptor,
                      .most_ms = REGISTRAR_MS},
    [CSI_NOTIFY] = {.path = REGISTRATION "NotifyRegistrationStatus",
                    .answer = &csi__nothing__descriptor,
                    .most_ms = REGISTRAR_MS},
    [CSI_NODE_INFO] = {.path = NODE "NodeGetInfo",
                       .answer = &csi__node_info__descriptor,
                       .most_ms = 0},
    [CSI_NODE_ABILITIES] = {.path = NODE "NodeGetCapabilities",
                            .answer = &csi__abilities__descriptor,
                            .most_ms = 0},
    [CSI_STAGE] = {.path = NODE "NodeStageVolume",
                   .answer = &csi__nothing__descriptor,
                   .most_ms = 0},
    [CSI_UNSTAGE] = {.path = NODE "NodeUnstageVolume",
                     .answer = &csi__nothing__descriptor,
                     .most_ms = 0},
    [CSI_PUBLISH] = {.path = NODE "NodePublishVolume",
                     .answer = &csi__nothing__descriptor,
                     .most_ms = 0},
    [CSI_UNPUBLISH] = {.path = NODE "NodeUnpublishVolume",
                       .answer = &csi__nothing__descriptor,
                       .most_ms = 0},
    [CSI_STATS] = {.path = NODE "NodeGetVolumeStats",
                   .answer = &csi__usages__descriptor,
                   .most_ms = 0},
    [CSI_EXPAND] = {.path = NODE "NodeExpandVolume",
                    .answer = &csi__size__descriptor,
                    .most_ms = 0},
};

static const char *status_name(int status)
{
    static const char *const names[] = {
        "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
        "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
        "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
        "DataLoss", "Unauthenticated"};
    return (size_t)status < COUNT_OF(names) ? names[status] : "Unknown";
}

/* Returns how many bytes at the start of the text match a secret, or 0 if none does. A secret that is cut off by the
 * end of the text also matches, if at least CUT_SECRET_LEAST bytes of it remain. */
static size_t secret_length(struct str text, const struct buf *secrets)
{
    struct mp_cursor all = {secrets->data, secrets->data + secrets->len};
    size_t longest = 0;
    for (struct mp secret; mp_next(&all, &secret);) {
        size_t n = secret.s.n < text.n ? secret.s.n : text.n;
        bool counts = n == secret.s.n || n >= CUT_SECRET_LEAST;
        if (counts && n > longest && memcmp(text.p, secret.s.p, n) == 0) longest = n;
    }
    return longest;
}

void csi_redact(struct str text, const struct buf *secrets, struct buf *out)
{
    buf_puts(out, "");
    while (text.n) {
        size_t n = secrets && secrets->len ? secret_length(text, secrets) : 0;
        if (n)
            buf_puts(out, "***");
        else
            buf_append(out, text.p, n = 1);
        text = (struct str){text.p + n, text.n - n};
    }
}

/* Builds the error of a failed call. Secrets are redacted, because drivers quote their requests in errors, and errors
 * end up in Events and logs. */
static int call_failed(const struct csi_call *call, const char *text, struct error *err)
{
    const char *name = strrchr(csi_methods[call->method].path, '/') + 1;
    struct buf buf_auto shown = BUF_INIT;
    csi_redact(str_of(text), call->secrets, &shown);
    if (call->status > 0)
        return error_set(err, E_IO, "%s failed with %s: %s", name, status_name(call->status),
                         shown.data);
    return error_set(err, E_IO, "%s got no usable response: %s", name, shown.data);
}

int csi_call(const struct csi *c, struct csi_call *call, void *answer, struct error *err)
{
    const struct csi_method_info *m = &csi_methods[call->method];
    size_t n = call->request ? protobuf_c_message_get_packed_size(call->request) : 0;
    mem_auto char *packed = mem_alloc(n + 1);
    if (call->request) protobuf_c_message_pack(call->request, (uint8_t *)packed);
    call->status = CSI_NO_ANSWER;
    const struct grpc_request request = {
        .address = call->endpoint,
        .path = m->path,
        .message = {packed, n},
        .timeout_ms = m->most_ms && m->most_ms < c->times.call_ms ? m->most_ms : c->times.call_ms,
        .cancel = c->stop,
        .status = &call->status,
    };
    struct buf buf_auto bytes = BUF_INIT;
    struct error why = {0};
    int rc = grpc_call(&request, &bytes, &why);
    explicit_bzero(packed, n);
    if (rc < 0) return call_failed(call, why.text, err);
    buf_puts(&bytes, "");
    void *message = protobuf_c_message_unpack(m->answer, NULL, bytes.len, (uint8_t *)bytes.data);
    if (!message) return call_failed(call, "the response is not a valid message", err);
    if (answer)
        memcpy(answer, &message, sizeof message);
    else
        csi_answer_free(message);
    return 0;
}

void csi_answer_free(void *answer)
{
    if (answer) protobuf_c_message_free_unpacked(answer, NULL);
}
