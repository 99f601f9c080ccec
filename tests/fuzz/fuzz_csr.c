/* Input: a request for a certificate in PEM, as any client may post it. What is accepted has names
 * that fit, and is within the limits. */
#include "net/tls/csr.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    struct csr *csr = NULL;
    struct error err = {0};
    if (csr_read((struct str){(const char *)data, n}, &csr, &err)) {
        assert(err.text[0] && !csr);
        return 0;
    }
    const struct tls_peer *subject = &csr_info(csr)->subject;
    assert(memchr(subject->common_name, 0, sizeof subject->common_name));
    assert(subject->organization_count <= 8);
    csr_free(csr);
    return 0;
}
