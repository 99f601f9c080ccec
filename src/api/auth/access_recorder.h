/* Writes the records of shells, port-forwards, reads of Secrets and tokens (proto/log/access_record.h).
 *
 * A request goes on when its record is in the log. Workloads need their Secrets and tokens also without a quorum or
 * on a full disk, so none is refused: after five seconds, or at once while an earlier record still waits, the request
 * goes on, the master's own log gets the sentence, and the Event is sent again until it is written.
 *
 * The same read of Secrets by the same caller within five minutes is only counted, for one more Event. Belongs to the
 * instance's thread. */
#ifndef LOGSHIP_API_AUTH_ACCESS_RECORDER_H
#define LOGSHIP_API_AUTH_ACCESS_RECORDER_H

#include "api/server/request.h"
#include "proto/log/access_record.h"

struct access_recorder;
struct access_recorder *access_recorder_new(struct api *a);
void access_recorder_free(struct access_recorder *t);
void access_recorder_tick(struct access_recorder *t, uint64_t now_ms);

/* The user is that of the request. Calls `then`, now or later, unless the client leaves. */
void access_recorder_add(struct access_recorder *t, struct request *r, struct access_record access,
                         request_handler *then);

#endif
