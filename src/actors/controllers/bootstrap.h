/* Lets the bootstrap controller know which masters are unreachable, so that it can remove them from the endpoints of
 * the `kubernetes` Service. */
#pragma once

#include "actors/controllers/common/controller.h"

/* Sets the unreachable masters. Bit k of `gone` stands for the master at system_options.api_addresses[k]. */
void bootstrap_set_masters_gone(struct subscriber *s, uint32_t gone);
