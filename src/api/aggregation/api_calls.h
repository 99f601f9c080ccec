/* Carries out the calls that controllers make to aggregated APIs (actors/system/api_call.h). */
#pragma once

#include "actors/system/api_call.h"
#include "api/aggregation/backend.h"

/* Starts the call. It must run on the thread that owns `all`. `done` receives the call with its response, either
 * immediately or later. */
void api_calls_make(struct backends *all, struct api_call *c, void (*done)(struct api_call *c));
