/* The file `lives` holds the random start IDs of this master's most recent starts. Each start replaces the file. */
#include "store/state/state_internal.h"

#include <assert.h>
#include <stddef.h>

static const char incarnations_name[] = "lives";
[[gnu::nonstring]] static const char incarnations_magic[8] = "lives 01";

struct incarnations_bytes {
    char magic[8];
    struct store_incarnations value;
    uint64_t crc; /* The checksum of the preceding fields. */
};
enum { INCARNATIONS_CRC = offsetof(struct incarnations_bytes, crc) };
static_assert(sizeof(struct incarnations_bytes) == 8 + 16 + 8 * STORE_INCARNATIONS_MAX + 8,
              "no padding: it is written as it is");

int store_incarnations_get(struct store *s, struct store_incarnations *out, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, incarnations_name);
    struct incarnations_bytes bytes;
    size_t n;
    int rc = files_read(path, &bytes, sizeof bytes, &n, err);
    if (rc) return rc;
    if (n != sizeof bytes ||
        memcmp(bytes.magic, incarnations_magic, sizeof incarnations_magic) != 0 ||
        bytes.crc != crc32c(0, &bytes, INCARNATIONS_CRC) ||
        bytes.value.count > STORE_INCARNATIONS_MAX)
        return error_set(err, E_CORRUPT, "%s is damaged", incarnations_name);
    *out = bytes.value;
    return 0;
}

int store_incarnations_set(struct store *s, const struct store_incarnations *value,
                           struct error *err)
{
    struct incarnations_bytes bytes = {.value = *value};
    memcpy(bytes.magic, incarnations_magic, sizeof incarnations_magic);
    bytes.crc = crc32c(0, &bytes, INCARNATIONS_CRC);
    return store_replace_file(s, incarnations_name, &bytes, sizeof bytes, err);
}
