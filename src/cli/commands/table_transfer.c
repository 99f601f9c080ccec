#include "cli/commands/commands.h"

const struct cli_command commands_transfer[] = {
    {0},
};

const struct verb *const legacy_transfer[] = {&verb_clusterset, &verb_import, &verb_preflight,
                                              NULL};
