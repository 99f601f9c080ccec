/* Refuses changes of a service's options with which it would start, but abandon or overwrite data. A start cannot find
 * those, because it does not know the earlier options. */
#pragma once

#include "setup/machine/machine.h"

/* Compares `next` with s->present. The error names the line of the configuration file, if the option is there. */
MUST_CHECK int option_changes_check(const struct service *s, const struct options_file *next,
                                    struct error *err);
/* Gives `next` the present value of each option that names data or keys, and that it would lack otherwise. That
 * happens when a line is removed which the machine has had from the start. */
void option_changes_keep_places(const struct service *s, struct options_file *next);
