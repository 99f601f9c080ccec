#include "store/state/horizon.h"

#include "base/trace.h"
#include "store/state/state_internal.h"

static const char horizon_name[] = "horizon";

struct horizon_file {
    struct store_horizon horizon;
    struct digest check;
};

int store_horizon_get(struct store *s, struct store_horizon *out, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, horizon_name);
    struct horizon_file file = {0};
    size_t n = 0;
    int rc = files_read(path, &file, sizeof file, &n, err);
    const struct digest check = digest_of(&file.horizon, sizeof file.horizon);
    const bool is_intact = digest_equal(&check, &file.check);
    if (!rc && !is_intact)
        trace_warn("store",
                   "%s is damaged and is ignored. If this master was catching up after an erasure, "
                   "replace it with 'logship master replace'",
                   path);
    *out = is_intact ? file.horizon : (struct store_horizon){0};
    return rc == E_IO ? rc : 0;
}

int store_horizon_set(struct store *s, struct store_horizon horizon, struct error *err)
{
    const struct horizon_file file = {horizon, digest_of(&horizon, sizeof horizon)};
    return store_replace_file(s, horizon_name, &file, sizeof file, err);
}
