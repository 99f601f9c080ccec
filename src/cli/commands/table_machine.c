#include "cli/commands/commands.h"

const struct cli_command commands_machine[] = {
    {0},
};

const struct verb *const legacy_machine[] = {&verb_up,       &verb_down,  &verb_init,   &verb_join,
                                             &verb_move,     &verb_reset, &verb_master, &verb_node,
                                             &verb_simnodes, NULL};
