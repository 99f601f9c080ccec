/* The file `erased` holds the revision of the last erasure that was carried out on this directory, followed by its
 * bitwise complement as a check. If the file is lost, all erasures are repeated, which is harmless. */
#include "store/state/state_internal.h"

static const char erased_name[] = "erased";

uint64_t store_erased_get(struct store *s)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, erased_name);
    uint64_t pair[2] = {0};
    size_t n = 0;
    bool known = files_read(path, pair, sizeof pair, &n, NULL) == 0 && n == sizeof pair;
    return known && pair[0] == ~pair[1] ? pair[0] : 0;
}

int store_erased_set(struct store *s, uint64_t revision, struct error *err)
{
    const uint64_t pair[2] = {revision, ~revision};
    return store_replace_file(s, erased_name, pair, sizeof pair, err);
}
