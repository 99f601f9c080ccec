/* Input: a token on the first line, and then a JSON Web Key Set. Whatever they are, a signature that verifies stops
 * doing so when the signed text is one byte shorter. */
#include "net/tls/jwks.h"

#include <assert.h>
#include <limits.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str json = {(const char *)data, size}, line;
    struct jwks *keys = NULL;
    struct error err = {0};
    jws_auto struct jws token = {0};
    if (!size || !str_split(&json, '\n', &line)) return 0;
    bool decoded = jws_decode(line, &token) && !jws_check_header(&token, UINT_MAX, &err);
    if (jwks_parse(json, &keys, &err)) {
        assert(!keys && err.text[0]);
        return 0;
    }
    if (decoded && jwks_verify(keys, &token)) {
        token.signed_text.n--;
        assert(!jwks_verify(keys, &token));
    }
    jwks_free(keys);
    return 0;
}
