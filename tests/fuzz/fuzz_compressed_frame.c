/* Input: a compressed frame, the columns inside one, and bytes to compress. Decoding stays within its limit, and
 * compression changes no byte. */
#include "base/mem.h"
#include "raft/wire/columns.h"
#include "raft/wire/compressed_frame.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { LIMIT = 1 << 16 };
    const struct str input = {(const char *)data, size};
    buf_auto struct buf out = BUF_INIT, frame = BUF_INIT;
    struct wire w;
    if (!size) return 0;
    if (!frame_read(input, &out, &w, NULL)) assert(out.len <= WIRE_FRAME_MAX);
    buf_clear(&out);
    if (columns_decode(input, LIMIT, &out)) assert(out.len <= LIMIT);
    buf_clear(&out);
    buf_append(&frame, data, size);
    if (!frame_compress(&frame)) return 0;
    if (frame_expand(buf_str(&frame), &out, NULL) || !str_eq(buf_str(&out), input)) abort();
    return 0;
}
