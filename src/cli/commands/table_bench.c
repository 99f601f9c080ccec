#include "cli/commands/commands.h"

const struct cli_command commands_bench[] = {
    {0},
};

const struct verb *const legacy_bench[] = {&verb_bench, NULL};
