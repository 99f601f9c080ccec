/* Input: the bytes that a client sends to a gRPC server of the node, and the same bytes as a plugin's list of devices,
 * as the annotation of a container and as a checkpoint. The amounts for the Node's status are always valid. */
#include "base/digest.h"
#include "node/cri/grpc_message.h"
#include "node/cri/grpc_responder.h"
#include "node/devices/ledger.h"

#include <assert.h>

static int fuzz_take_list(void *ledger, struct str path, struct str request, struct buf *response,
                          struct error *err)
{
    Devices__DeviceList *list = grpc_message_unpack(&devices__device_list__descriptor, request);
    if (!list) return error_set(err, E_INVALID, "%.*s", STR_ARGS(path));
    ledger_set_offer(ledger, "a.b/c", list);
    grpc_message_free(list);
    ledger_put_amounts(ledger, response);
    assert(mp_valid(response->data, response->len));
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    enum { PIECE = 61 };
    if (!n || n > 16 * 1024) return 0;
    const struct str bytes = {(const char *)data, n};
    const struct device_need need = {.container = "a", .resource = "a.b/c", .count = 2};
    struct ledger l = {0};
    buf_auto struct buf out = BUF_INIT, checkpoint = BUF_INIT;
    fuzz_take_list(&l, STR(""), bytes, &out, NULL);
    struct grpc_responder *r =
        grpc_responder_new((struct grpc_service){.handle = fuzz_take_list, .ctx = &l});
    for (size_t at = 0; at < n; at += PIECE)
        if (!grpc_responder_input(r, (struct str){bytes.p + at, n - at < PIECE ? n - at : PIECE},
                                  &out))
            break;
    grpc_responder_free(r);
    ledger_settle(&l, "pod", ledger_reserve(&l, "pod", &need, &(struct device_ids){0}, NULL) == 0);
    buf_printf(&checkpoint, "%08x\n", crc32c(0, data, n));
    buf_append(&checkpoint, data, n);
    ledger_read_checkpoint(&l, "boot", buf_str(&checkpoint), NULL);
    ledger_read_annotation(&l, bytes, NULL);
    ledger_put_checkpoint(&l, "boot", &out);
    ledger_free(&l);
    return 0;
}
