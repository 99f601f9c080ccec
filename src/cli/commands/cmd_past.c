/* `logship past` queries the history of a cluster. It is implemented in cli/past. */
#include "cli/commands/commands.h"
#include "cli/past/past.h"

const struct verb verb_past = {"past", "who changed what; the cluster as it was; getting it back",
                               past_cli_main};
