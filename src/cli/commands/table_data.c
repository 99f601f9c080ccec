#include "cli/commands/commands.h"

const struct cli_command commands_data[] = {
    {0},
};

const struct verb *const legacy_data[] = {&verb_log,     &verb_replay, &verb_verify,  &verb_backup,
                                          &verb_restore, &verb_fork,   &verb_capsule, NULL};
