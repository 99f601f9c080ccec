/* Writes the access records for shells, port-forwards, Secret reads and tokens (proto/log/access_record.h).
 *
 * A request normally proceeds once its record is in the log. However, workloads need their Secrets and tokens even
 * without a quorum or with a full disk, so no request is rejected. After five seconds, or immediately if an earlier
 * record is already overdue, the request proceeds, the record's message is written to the master's process log, and the
 * Event is retried until it is written.
 *
 * If the same caller repeats a Secret read within five minutes, the repetitions are only counted and later reported in
 * one additional Event. The recorder may be used only on the instance's thread. */
#pragma once

#include "api/server/request.h"
#include "proto/log/access_record.h"

struct access_recorder;
struct access_recorder *access_recorder_new(struct api *a);
void access_recorder_free(struct access_recorder *t);
void access_recorder_tick(struct access_recorder *t, uint64_t now_ms);

/* Records an access by the request's user. Calls `then`, either immediately or later, unless the client disconnects. */
void access_recorder_add(struct access_recorder *t, struct request *r, struct access_record access,
                         request_handler *then);
