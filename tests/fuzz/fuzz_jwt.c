/* Input: a service account token, or its claims. Random bytes are never a token signed with the
 * key. Claims are read without harm, and stay the same when they are written and read again. */
#include "api/auth/credentials/account_claims.h"
#include "net/tls/jwt.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static struct jwt_key *fuzz_key(void)
{
    static struct jwt_key *key;
    char file[] = "/tmp/logship-fuzz-key-XXXXXX";
    struct error err = {0};
    if (key) return key;
    int fd = mkstemp(file);
    assert(fd >= 0);
    close(fd);
    unlink(file);
    int rc = jwt_key_make(file, &err);
    if (!rc) rc = jwt_key_load(&key, file, &err);
    unlink(file);
    if (rc) abort();
    return key;
}

static void fuzz_claims(struct str json)
{
    struct buf memory buf_auto = BUF_INIT, again buf_auto = BUF_INIT, text buf_auto = BUF_INIT,
                      user buf_auto = BUF_INIT;
    struct account_claims claims, same;
    if (!account_claims_read(json, &memory, &claims)) return;
    account_claims_username(&claims, &user);
    account_claims_write(&claims, &text);
    assert(account_claims_read((struct str){text.data, text.len}, &again, &same));
    assert(str_eq(claims.ns, same.ns) && str_eq(claims.name, same.name));
    assert(str_eq(claims.uid, same.uid) && claims.bound == same.bound);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    struct buf claims buf_auto = BUF_INIT;
    struct str bytes = {(const char *)data, n};
    assert(!jwt_verify(fuzz_key(), bytes, &claims));
    fuzz_claims(bytes);
    return 0;
}
