/* What another master says of itself (master/members/peer_status.h). */
#include "master/members/peer_status.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct peer_status first, second;
    buf_auto struct buf written = BUF_INIT;
    if (!peer_status_read((struct str){(const char *)bytes, n}, &first)) return 0;
    assert(memchr(first.build, '\0', sizeof first.build));
    peer_status_write(&first, &written);
    if (peer_status_read((struct str){written.data, written.len}, &second))
        assert(memcmp(&first.digest, &second.digest, sizeof first.digest) == 0 &&
               first.revision == second.revision && strcmp(first.build, second.build) == 0);
    return 0;
}
