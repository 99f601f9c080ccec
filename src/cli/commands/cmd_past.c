/* `logship past` queries the history of a cluster. It is implemented in cli/past. */
#include "cli/commands/commands.h"
#include "cli/past/past.h"

const struct verb verb_past = {.name = "past",
                               .summary =
                                   "Query a cluster's history, undo changes and restore objects",
                               .run = past_cli_main};
