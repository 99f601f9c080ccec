/* Tells the user where erased values may still be stored. */
#pragma once

#include "client/past/past_cli.h"

/* Waits up to a minute for the masters to complete the erasure, and names those that have not. */
void erase_wait(struct past_cli *p, int64_t revision);
void erase_warn_of_lost_changes(struct past_cli *p);
