#include "cli/commands/commands.h"

const struct cli_command commands_past[] = {
    {0},
};

const struct verb *const legacy_past[] = {&verb_past, &verb_ui, &verb_mcp, NULL};
