/* Input: a file in /etc/cni/net.d. The file that it delegates to is never in another directory. */
#include "node/host/pod_network/cni_plugin.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    buf_auto struct buf file = BUF_INIT;
    const struct cni_plugin found = cni_plugin_parse((struct str){(const char *)data, n}, &file);
    assert(found.is_configured || (!found.bypass && !file.len));
    assert(!file.len || !memchr(file.data, '/', file.len));
    return 0;
}
