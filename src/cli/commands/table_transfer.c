#include "cli/commands/commands.h"

int cmd_preflight(struct invocation *c, struct error *err);
int cmd_import(struct invocation *c, struct error *err);
int cmd_clusterset_join(struct invocation *c, struct error *err);
int cmd_clusterset_status(struct invocation *c, struct error *err);
int cmd_clusterset_leave(struct invocation *c, struct error *err);

const struct cli_command commands_transfer[] = {
    {.path = "preflight",
     .group = CLI_GROUP_OPERATE,
     .summary = "Check a running cluster before upgrading it to this version",
     .uses = USES_CLUSTER,
     .run = cmd_preflight},
    {.path = "import",
     .operands = "[NAMESPACE...]",
     .group = CLI_GROUP_CLUSTERS,
     .summary = "Copy namespaces from a Kubernetes cluster",
     .uses = USES_CLUSTER | USES_CONFIRMATION,
     .run = cmd_import},
    {.path = "clusterset",
     .group = CLI_GROUP_CLUSTERS,
     .summary = "Share Services between clusters"},
    {.path = "clusterset join",
     .operands = "CLUSTER|ID=CLUSTER...",
     .summary = "Connect clusters with each other",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_DOCUMENTS,
     .run = cmd_clusterset_join},
    {.path = "clusterset status",
     .operands = "[CLUSTER...]",
     .summary = "Show the members that each cluster knows",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_DOCUMENTS,
     .run = cmd_clusterset_status},
    {.path = "clusterset leave",
     .operands = "ID [CLUSTER...]",
     .summary = "Remove a member from a cluster set",
     .uses = USES_CLUSTER,
     .run = cmd_clusterset_leave},
    {0},
};

const struct verb *const legacy_transfer[] = {NULL};
