/* Carries out the calls that controllers make to kubelets (actors/system/api_call.h). */
#pragma once

#include "actors/system/api_call.h"

struct service_dialer_options;

/* Starts the call. It must run on the thread of the options' loop. `done` later receives the call with its response. */
void kubelet_call(const struct service_dialer_options *way, struct api_call *c,
                  void (*done)(struct api_call *c));
