/* Input: the size of pieces, a kind of answer, and bytes that a container runtime sends. Splitting
 * the bytes into other pieces changes neither the result nor the message, and a message that can be
 * unpacked can be packed again. */
#include "node/cri/cri.h"
#include "node/cri/grpc_session.h"

#include <assert.h>

struct fuzz_result {
    int rc;
    struct buf answer;
};

static bool fuzz_on_message(void *ctx, struct str message)
{
    (void)ctx;
    return !message.n || message.p[message.n - 1] != '!';
}

static struct fuzz_result fuzz_receive(struct str bytes, size_t piece, bool stream)
{
    const struct grpc_request request = {
        .address = "/fuzz", .path = "/a.B/C", .on_message = stream ? fuzz_on_message : NULL};
    struct grpc_session *s = grpc_session_new(&request);
    struct fuzz_result r = {0};
    while (grpc_session_output(s).n) {
    }
    while (bytes.n && !grpc_session_is_done(s)) {
        size_t n = piece < bytes.n ? piece : bytes.n;
        grpc_session_input(s, (struct str){bytes.p, n});
        while (grpc_session_output(s).n) {
        }
        bytes = (struct str){bytes.p + n, bytes.n - n};
    }
    struct error err = {0};
    r.rc = grpc_session_result(s, &r.answer, &err);
    assert(r.rc == 0 || (err.code == r.rc && err.text[0] && str_is_utf8(str_of(err.text))));
    assert(r.rc == 0 || r.answer.len == 0);
    grpc_session_free(s);
    return r;
}

static void fuzz_unpack(unsigned kind, const struct buf *bytes)
{
    static const ProtobufCMessageDescriptor *const kinds[] = {
        &cri__list_containers_response__descriptor,
        &cri__list_pod_sandbox_response__descriptor,
        &cri__container_status_response__descriptor,
        &cri__image_status_response__descriptor,
        &cri__list_container_stats_response__descriptor,
        &cri__exec_sync_response__descriptor,
        &cri__sandbox_status_response__descriptor,
        &cri__version_response__descriptor,
    };
    const uint8_t *data = (const uint8_t *)(bytes->len ? bytes->data : "");
    ProtobufCMessage *message = protobuf_c_message_unpack(kinds[kind % 8], NULL, bytes->len, data);
    if (!message) return;
    struct buf buf_auto again = BUF_INIT;
    size_t n = protobuf_c_message_get_packed_size(message);
    assert(protobuf_c_message_pack(message, (uint8_t *)buf_reserve(&again, n + 1)) == n);
    cri_answer_free(message);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    if (n < 3 || n > 16 * 1024) return 0;
    struct str bytes = {(const char *)data + 2, n - 2};
    struct fuzz_result whole = fuzz_receive(bytes, bytes.n, data[0] >= 192);
    struct fuzz_result cut = fuzz_receive(bytes, 1 + data[0] % 64, data[0] >= 192);
    assert(whole.rc == cut.rc && whole.answer.len == cut.answer.len);
    assert(!cut.answer.len || memcmp(whole.answer.data, cut.answer.data, cut.answer.len) == 0);
    fuzz_unpack(data[1], &whole.answer);
    struct buf raw = {(char *)data + 2, n - 2, 0}; /* deeper than whole HTTP/2 answers reach */
    fuzz_unpack(data[1], &raw);
    buf_free(&whole.answer);
    buf_free(&cut.answer);
    return 0;
}
