/* A gate to a replayed world that no longer changes, so that the API can serve it (`logship replay
 * --serve`, /logship/at/). It refuses all commands. What is asked runs on the thread that asks; several
 * may use the gate, since the world is only read. */
#ifndef LOGSHIP_HISTORY_REPLAY_REPLAY_GATE_H
#define LOGSHIP_HISTORY_REPLAY_REPLAY_GATE_H

#include "actors/system/gate.h"

/* `present`: see struct gate. The gate does not own the worlds. */
struct gate *replay_gate_new(struct world *w, struct world *present);
void replay_gate_free(struct gate *gate);

#endif
