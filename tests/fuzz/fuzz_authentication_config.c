/* Input: the claims of a token as one line of JSON, and then an AuthenticationConfiguration. A wrong file gets a message.
 * With a right one, the claims either get a message or stand for a user whose name is a whole C string. */
#include "api/auth/oidc/claims.h"
#include "proto/codec/json.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = {(const char *)data, size}, line;
    struct authentication_config *config = NULL;
    struct error err = {0};
    buf_auto struct buf claims = BUF_INIT;
    if (!size || !str_split(&text, '\n', &line)) return 0;
    if (authentication_config_parse(text, &config, &err)) {
        assert(!config && err.text[0]);
        return 0;
    }
    bool has_claims =
        !json_parse(line.p, line.n, &claims, NULL) && mp_read_buf(&claims).type == MP_MAP;
    for (size_t i = 0; has_claims && i < config->jwt_count; i++) {
        buf_auto struct buf user = BUF_INIT;
        if (claims_to_user(&config->jwt[i], mp_read_buf(&claims), 1000, &user, &err)) {
            assert(!user.len && err.code);
            continue;
        }
        struct str name = mp_str(mp_get(mp_read_buf(&user), "username"));
        assert(mp_valid(user.data, user.len) && name.n && !memchr(name.p, 0, name.n));
    }
    authentication_config_unref(config);
    return 0;
}
