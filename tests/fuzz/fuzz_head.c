/* Heads of a log, as a master sends them, and signed ones, as they are kept. */
#include "history/verify/head.h"

#include "base/mem.h"
#include "net/tls/jwt.h"
#include "net/tls/signature.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static struct signature_key *key_make(void)
{
    char dir[] = "/tmp/logship-fuzz-XXXXXX";
    struct signature_key *key;
    if (!mkdtemp(dir)) abort();
    mem_auto char *path = mem_printf("%s/key", dir);
    if (jwt_key_make(path, NULL) || signature_key_load_private(&key, path, NULL)) abort();
    unlink(path);
    rmdir(dir);
    return key;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct signature_key *key;
    struct str text = {(const char *)data, size};
    struct chain_head head, again;
    buf_auto struct buf written = BUF_INIT;
    if (!key) key = key_make();
    if (!anchor_read(text, key, &head, NULL)) abort(); /* nobody has signed it */
    if (head_read(text, &head, NULL)) return 0;
    head_write(&head, &written);
    if (head_read((struct str){written.data, written.len}, &again, NULL) ||
        memcmp(&head, &again, sizeof head) != 0)
        abort();
    return 0;
}
