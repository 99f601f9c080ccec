/* Input: a file that a pod wrote for fileKeyRef, which is also read as /etc/subuid. A value survives being written and
 * read again, and a pool never contains the machine's root. */
#include "node/host/user_ids.h"
#include "node/pod/env_file.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    const struct str text = {(const char *)data, n};
    buf_auto struct buf value = BUF_INIT, written = BUF_INIT, again = BUF_INIT;
    struct error err = {0};
    struct user_id_pool pool;
    if (!user_ids_pool(text, text, &pool, &err))
        assert(pool.first >= USER_IDS_PER_POD &&
               pool.first + (uint64_t)pool.ranges * USER_IDS_PER_POD <= UINT32_MAX);
    if (env_file_find(text, STR("A"), &value, &err) || !value.len) return 0;
    assert(value.len < n && !memchr(value.data, '\'', value.len));
    if (memchr(value.data, '\r', value.len)) return 0;
    buf_puts(&written, "A='");
    buf_append(&written, value.data, value.len);
    buf_putc(&written, '\'');
    assert(!env_file_find(buf_str(&written), STR("A"), &again, &err));
    assert(str_eq(buf_str(&value), buf_str(&again)));
    return 0;
}
