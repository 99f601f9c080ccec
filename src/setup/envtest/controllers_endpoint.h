/* Serves PUT /logship/envtest/controllers, with which a test changes the controllers of a running API server. The body
 * is a list like that of added_controllers.h. The response follows once exactly those controllers run. */
#pragma once

#include "api/server/api_options.h"

/* Registers the handler. `nodes` is the number of simulated nodes, which cannot change, and `disabled_plugins` is the
 * set of enum admission_switch that the server's options disable. */
void envtest_controllers_attach(unsigned nodes, unsigned disabled_plugins, bool can_sign,
                                struct api_options *api);
