#include "cli/commands/commands.h"

int cmd_up(struct invocation *c, struct error *err);
int cmd_down(struct invocation *c, struct error *err);
int cmd_init(struct invocation *c, struct error *err);
int cmd_join(struct invocation *c, struct error *err);
int cmd_reset(struct invocation *c, struct error *err);
int cmd_move(struct invocation *c, struct error *err);
int cmd_master(struct invocation *c, struct error *err);
int cmd_master_list(struct invocation *c, struct error *err);
int cmd_master_add(struct invocation *c, struct error *err);
int cmd_master_remove(struct invocation *c, struct error *err);
int cmd_master_move(struct invocation *c, struct error *err);
int cmd_master_replace(struct invocation *c, struct error *err);
int cmd_master_prepare(struct invocation *c, struct error *err);
int cmd_master_broker(struct invocation *c, struct error *err);
int cmd_node(struct invocation *c, struct error *err);
int cmd_node_explain(struct invocation *c, struct error *err);
int cmd_node_dns(struct invocation *c, struct error *err);
int cmd_simnodes(struct invocation *c, struct error *err);

const struct cli_command commands_machine[] = {
    {.path = "up",
     .group = CLI_GROUP_SETUP,
     .summary = "Start a local cluster, or restart its stopped processes",
     .run = cmd_up},
    {.path = "down", .group = CLI_GROUP_SETUP, .summary = "Stop a local cluster", .run = cmd_down},
    {.path = "init",
     .group = CLI_GROUP_SETUP,
     .summary = "Create a multi-machine cluster, with this machine as its first master",
     .run = cmd_init},
    {.path = "join",
     .operands = "TOKEN@ADDRESS",
     .group = CLI_GROUP_SETUP,
     .summary = "Join this machine to a cluster as a node or a master",
     .run = cmd_join},
    {.path = "reset",
     .group = CLI_GROUP_SETUP,
     .summary = "Take this machine out of its cluster, and undo 'init' or 'join'",
     .uses = USES_CONFIRMATION,
     .run = cmd_reset},
    {.path = "move",
     .group = CLI_GROUP_OPERATE,
     .summary = "Update the cluster after this machine's IP address has changed",
     .run = cmd_move},
    {.path = "master",
     .group = CLI_GROUP_PROCESSES,
     .summary = "Run one master (control plane) process",
     .run = cmd_master},
    {.path = "master list",
     .group = CLI_GROUP_OPERATE,
     .summary = "List the masters and show which of them vote",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_DOCUMENTS,
     .run = cmd_master_list},
    {.path = "master add",
     .operands = "[HOST:PORT]",
     .group = CLI_GROUP_OPERATE,
     .summary = "Add a master to a running cluster",
     .uses = USES_CLUSTER,
     .run = cmd_master_add},
    {.path = "master remove",
     .operands = "NAME",
     .group = CLI_GROUP_OPERATE,
     .summary = "Remove a master from a running cluster",
     .uses = USES_CLUSTER,
     .run = cmd_master_remove},
    {.path = "master move",
     .operands = "NAME HOST:PORT",
     .group = CLI_GROUP_OPERATE,
     .summary = "Change a master's peer address",
     .uses = USES_CLUSTER,
     .run = cmd_master_move},
    {.path = "master replace",
     .operands = "NAME",
     .group = CLI_GROUP_OPERATE,
     .summary = "Replace a master that has lost its data",
     .run = cmd_master_replace},
    {.path = "master prepare",
     .summary = "Prepare the master's sandbox (run by systemd)",
     .run = cmd_master_prepare},
    {.path = "master broker",
     .summary = "Open files for the sandboxed master (run by systemd)",
     .run = cmd_master_broker},
    {.path = "node",
     .group = CLI_GROUP_PROCESSES,
     .summary = "Run the node agent, which runs pods",
     .run = cmd_node},
    {.path = "node explain",
     .operands = "HOST:PORT",
     .group = CLI_GROUP_OPERATE,
     .summary = "Explain how this node handles a connection to a Service or pod",
     .run = cmd_node_explain},
    {.path = "node dns",
     .summary = "Run the node's DNS server (run by the node agent)",
     .run = cmd_node_dns},
    {.path = "simnodes",
     .group = CLI_GROUP_PROCESSES,
     .summary = "Join simulated nodes to a cluster",
     .run = cmd_simnodes},
    {0},
};

const struct verb *const legacy_machine[] = {NULL};
