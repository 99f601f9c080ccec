/* Carries out the calls that controllers make to kubelets (actors/system/api_call.h). */
#pragma once

#include "actors/system/api_call.h"

struct tls_config;
struct uv_loop_s;

/* Starts the call. It must run on the loop's thread, and `tls` must hold a master's client certificate. `done` later
 * receives the call with its response. */
void kubelet_call(struct uv_loop_s *loop, struct tls_config *tls, struct api_call *c,
                  void (*done)(struct api_call *c));
