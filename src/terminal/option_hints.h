/* Helps people who write an option as a kubelet's flag or configuration file has it. This code does no I/O. */
#pragma once

#include "terminal/options.h"

/* Returns the name of the option that an unknown name probably stands for, or NULL. `rows` come from options_of. */
const char *option_hints_suggest(struct option_rows rows, struct str typed);
/* Returns the character that joins a key and its value when a map is given for this option. */
char option_hints_pair_sign(const struct option_row *row);
