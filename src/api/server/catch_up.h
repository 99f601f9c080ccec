/* Lets a read of history see the writes that other masters have acknowledged. */
#pragma once

#include "api/server/request.h"

/* Calls `then` once this master has every write that was acknowledged before, unless the client has disconnected.
 * History must stay readable during an outage, so `then` also runs if there is no leader or it does not respond. */
void request_catch_up(struct request *r, request_handler *then);
