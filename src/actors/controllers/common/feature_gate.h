/* Holds a reconciler back during an upgrade until the cluster has a feature (proto/log/features.h), because older
 * masters would not know the kinds that it writes. Only the core thread may use it. */
#pragma once

#include "actors/controllers/common/reconciler.h"

struct feature_gate {
    /* The cluster has the feature. While this is false, the reconciler drops its work items. */
    bool open;
};

/* Updates the gate, and must be called before each turn. When the gate opens, all objects of the reconciler are queued
 * again. */
static inline void feature_gate_check(struct feature_gate *gate, struct reconciler *r,
                                      enum feature needed)
{
    bool was_open = gate->open;
    gate->open = system_has_feature(r->system, needed);
    if (gate->open && !was_open) r->type->add_all(r);
}
