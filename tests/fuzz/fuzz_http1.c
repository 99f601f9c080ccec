/* Input: a byte that selects the kind of message and a piece size, and then the message. A request
 * is read the same in any pieces. A response, which is read leniently, must only do no harm. */
#include "../unit/net/http1/transcript.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    if (n < 2) return 0;
    enum http1_kind kind = (enum http1_kind)(data[0] % 3);
    struct str input = {(const char *)data + 1, n - 1};
    buf_auto struct buf whole = BUF_INIT, cut = BUF_INIT;
    bool is_complete = transcript_write(kind, input, n, &whole) == HTTP1_COMPLETE;
    bool is_cut_complete = transcript_write(kind, input, 1 + data[0] / 3, &cut) == HTTP1_COMPLETE;
    if (kind != HTTP1_REQUEST) return 0;
    assert(is_complete == is_cut_complete);
    assert(!is_complete || str_eq(buf_str(&whole), buf_str(&cut)));
    return 0;
}
