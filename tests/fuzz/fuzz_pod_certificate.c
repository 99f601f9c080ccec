/* Input: the stub of a PodCertificateRequest, a line "--", and PEM text that is read as its chain and as a trust bundle.
 * A bundle that is accepted stays acceptable when a node writes it to a volume. */
#include "net/tls/pod_certificate.h"
#include "net/tls/trust_bundle.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    const char *text = (const char *)data, *line = n ? memmem(text, n, "\n--\n", 4) : NULL;
    struct str stub = {text, line ? (size_t)(line - text) : 0};
    struct str pem = {line ? line + 4 : text, line ? n - stub.n - 4 : n};
    struct certificate_validity validity;
    buf_auto struct buf out = BUF_INIT;
    struct error err = {0};
    if (pod_certificate_check_stub(stub, &err)) assert(err.text[0]);
    if (!trust_bundle_check(pem, NULL)) {
        int rc = trust_bundle_merge(&pem, 1, &out, NULL);
        assert(!rc && !trust_bundle_check(buf_str(&out), NULL));
    }
    buf_clear(&out);
    if (!pod_certificate_check_chain(pem, stub, &validity, NULL)) {
        int rc = pod_certificate_put_chain(pem, &out, NULL);
        assert(!rc && !pod_certificate_check_chain(buf_str(&out), stub, &validity, NULL));
    }
    return 0;
}
