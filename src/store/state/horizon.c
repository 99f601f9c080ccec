#include "store/state/horizon.h"

#include "base/trace.h"
#include "store/repair.h"
#include "store/state/state_internal.h"

static const char horizon_name[] = "horizon";

int store_horizon_get(struct store *s, struct store_horizon *out, struct error *err)
{
    int rc = store_struct_get(s, horizon_name, out, sizeof *out, err);
    if (rc == E_CORRUPT)
        trace_warn("store",
                   "%s/%s is damaged and is ignored. If this master was catching up after an "
                   "erasure, replace it",
                   s->dir, horizon_name);
    return rc == E_NOTFOUND || rc == E_CORRUPT ? 0 : rc;
}

int store_horizon_set(struct store *s, struct store_horizon horizon, struct error *err)
{
    return store_struct_set(s, horizon_name, &horizon, sizeof horizon, err);
}
