#include "setup/local/cluster_key.h"

#include "base/mem.h"
#include "master/keys/seal_key.h"

struct fingerprint cluster_key_fingerprint(const char *dir, const char *cluster)
{
    mem_auto char *path = mem_printf("%s/seal.key", dir);
    struct seal_file f;
    if (seal_key_read(path, true, &f, NULL)) return (struct fingerprint){{0}};
    return fingerprint_of((struct str){(const char *)f.keys.keys[0], SEAL_KEY_BYTES}, cluster);
}
