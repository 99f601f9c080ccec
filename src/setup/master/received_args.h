/* Takes over the options that another master has sent, in a response or in a backup. The file broker trusts every path
 * among a master's options, so a compromised master must not choose one for this machine. */
#pragma once

#include "proto/codec/mp.h"
#include "terminal/options.h"

/* Appends the array `words` to `out`. An option that names a path is left out with a warning, except for an audit log
 * that does no harm there. The strings stay valid until the program exits. */
void received_args_add(struct mp words, struct option_list *out);
