/* Serializes the quorum's events and calls, and defers callbacks until the current one has finished its work.
 *
 * Everything runs on the core thread. The quorum is entered in two ways:
 *   - Events (a tick, a received frame, a completed disk job or socket write, a connection change) run between
 *     dispatch_begin and dispatch_end. The outermost dispatch_end runs the deferred callbacks until none is left.
 *   - Calls from the application (quorum_propose, quorum_read and so on) run between dispatch_begin and
 *     dispatch_end_call, and run no callbacks. Callbacks that they defer run at the end of the current event, or
 *     of an event that is requested for that purpose.
 *
 * libraft's callbacks and the application's callbacks therefore never nest. libraft requires this, because its
 * functions are not reentrant. */
#pragma once

#include "raft/state/quorum_state.h"

void dispatch_begin(struct quorum *q);
void dispatch_end(struct quorum *q); /* This may free `q` if the quorum is closing. */
void dispatch_end_call(struct quorum *q);
/* Schedules `run` for the end of an event. `d` belongs to the dispatcher until then. */
void dispatch_defer(struct quorum *q, struct deferred *d,
                    void (*run)(struct quorum *, struct deferred *));
/* Every disk job must be submitted with dispatch_submit_job, and its `done` callback must start with dispatch_begin and
 * dispatch_job_done. This lets a closing quorum wait for all jobs. */
void dispatch_submit_job(struct quorum *q, struct disk_job *job);
void dispatch_job_done(struct quorum *q);
