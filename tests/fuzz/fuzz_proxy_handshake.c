/* Input: one byte that chooses the proxy, and then what the proxy sends. The outcome does not depend on how those bytes
 * are split, and the tunnel gets exactly the ones that follow the handshake. */
#include "net/http_client/proxy_handshake.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!size) return 0;
    const struct str bytes = {(const char *)data + 1, size - 1};
    struct proxy_login login = {0};
    struct proxy_handshake whole = {0}, split = {0};
    int rc = proxy_login_set(&login, data[0] & 1, data[0] & 2 ? STR("ann:secret") : (struct str){0},
                             NULL);
    proxy_handshake_begin(&whole, &login, "cluster.example:443");
    proxy_handshake_begin(&split, &login, "cluster.example:443");
    for (size_t i = 0; !rc && i < bytes.n; i++)
        rc = proxy_handshake_read(&split, (struct str){bytes.p + i, 1}, NULL);
    assert(proxy_handshake_read(&whole, bytes, NULL) == rc && whole.state == split.state);
    assert(str_eq(buf_str(&whole.output), buf_str(&split.output)));
    const struct str rest = {bytes.p + bytes.n - whole.input.len, whole.input.len};
    assert(whole.state != PROXY_OPEN ||
           (str_eq(buf_str(&whole.input), rest) && str_eq(buf_str(&split.input), rest)));
    proxy_handshake_free(&whole);
    proxy_handshake_free(&split);
    buf_free(&login.credentials);
    return 0;
}
