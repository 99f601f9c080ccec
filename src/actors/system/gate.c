#include "actors/system/gate.h"

#include "proto/settings/setting.h"

bool gate_is_behind(struct gate *g)
{
    return g->follows && (uint64_t)gate_lag_ms(g) > setting_number(g->settings, SETTING_MAX_LAG_MS);
}
