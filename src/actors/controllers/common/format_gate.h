/* Holds a reconciler back during an upgrade, until every master knows the kinds that it writes. Those are
 * known to all masters that read a certain format of the log. Core thread only. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_FORMAT_GATE_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_FORMAT_GATE_H

#include "actors/controllers/common/reconciler.h"

struct format_gate {
    bool open; /* the reconciler drops its items until then */
};

/* Call it before each turn. When the gate opens, the reconciler gets all its items again. */
static inline void format_gate_check(struct format_gate *gate, struct reconciler *r,
                                     enum log_format needed)
{
    bool was_open = gate->open;
    gate->open = system_format(r->system) >= needed;
    if (gate->open && !was_open) r->type->add_all(r);
}

#endif
