/* Input: a program's settings, and also a path in a chart. Each address lies within the text, and its host never has a
 * login. */
#include "history/diagnosis/window/addresses.h"
#include "kube/manifest/release_marks.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str text = {size ? (const char *)data : "", size};
    struct address_search search = addresses_in(text);
    for (struct named_address a; addresses_next(&search, &a);) {
        assert(a.host.n && a.host.p >= text.p && a.host.p + a.host.n <= text.p + text.n);
        assert(!memchr(a.host.p, '@', a.host.n) && a.port <= UINT16_MAX);
    }
    assert(!release_is_in_crds(text) || memmem(text.p, text.n, "/crds", 5));
    assert(!release_list_has(text, "pre-install") || text.n >= strlen("pre-install"));
    return 0;
}
