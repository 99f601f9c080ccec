#include "cli/commands/commands.h"

const struct cli_command commands_admin[] = {
    {0},
};

const struct verb *const legacy_admin[] = {
    &verb_token,  &verb_settings, &verb_keys, &verb_kubeconfig, &verb_address, &verb_follow,
    &verb_switch, &verb_promote,  &verb_site, &verb_status,     NULL};
