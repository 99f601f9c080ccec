#include "cli/commands/commands.h"

int cmd_log(struct invocation *c, struct error *err);
int cmd_replay(struct invocation *c, struct error *err);
int cmd_fork(struct invocation *c, struct error *err);
int cmd_fork_compare(struct invocation *c, struct error *err);
int cmd_fork_replay(struct invocation *c, struct error *err);
int cmd_capsule(struct invocation *c, struct error *err);
int cmd_backup(struct invocation *c, struct error *err);
int cmd_backup_schedule(struct invocation *c, struct error *err);
int cmd_backup_list(struct invocation *c, struct error *err);
int cmd_backup_now(struct invocation *c, struct error *err);
int cmd_backup_verify(struct invocation *c, struct error *err);
int cmd_backup_rehearse(struct invocation *c, struct error *err);
int cmd_backup_fetch(struct invocation *c, struct error *err);
int cmd_backup_delete(struct invocation *c, struct error *err);
int cmd_backup_resume(struct invocation *c, struct error *err);
int cmd_backup_unschedule(struct invocation *c, struct error *err);
int cmd_restore(struct invocation *c, struct error *err);
int cmd_verify(struct invocation *c, struct error *err);

const struct cli_command commands_data[] = {
    {.path = "log",
     .group = CLI_GROUP_HISTORY,
     .summary = "Print the event log: who changed what, when and why",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_JSON,
     .run = cmd_log},
    {.path = "replay",
     .group = CLI_GROUP_HISTORY,
     .summary = "Show or serve a cluster's earlier state, read-only, from its log files",
     .run = cmd_replay},
    {.path = "fork",
     .group = CLI_GROUP_HISTORY,
     .summary = "Start a sandbox cluster from any point in a cluster's history",
     .uses = USES_CLUSTER,
     .run = cmd_fork},
    {.path = "fork compare",
     .summary = "Show which pods have moved in a sandbox",
     .run = cmd_fork_compare},
    {.path = "fork replay",
     .summary = "Test new quotas, policies or scheduling against recorded requests",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_JSON,
     .run = cmd_fork_replay},
    {.path = "capsule",
     .group = CLI_GROUP_HISTORY,
     .summary = "Export a namespace's history to a file, with values and users masked",
     .uses = USES_CLUSTER,
     .run = cmd_capsule},
    {.path = "backup",
     .group = CLI_GROUP_RECOVERY,
     .summary = "Back up a cluster once, or schedule continuous backups",
     .uses = USES_CLUSTER,
     .run = cmd_backup},
    {.path = "backup schedule",
     .summary = "Make the masters back up to a directory or S3",
     .uses = USES_CLUSTER,
     .run = cmd_backup_schedule},
    {.path = "backup list",
     .summary = "List the scheduled backups",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_JSON,
     .run = cmd_backup_list},
    {.path = "backup now",
     .summary = "Take a scheduled backup now",
     .uses = USES_CLUSTER,
     .run = cmd_backup_now},
    {.path = "backup verify",
     .summary = "Check backups and your passphrase, without a cluster",
     .run = cmd_backup_verify},
    {.path = "backup rehearse",
     .summary = "Try a restore without disturbing the running cluster",
     .run = cmd_backup_rehearse},
    {.path = "backup fetch",
     .summary = "Download a backup for 'logship log' and 'logship replay'",
     .run = cmd_backup_fetch},
    {.path = "backup delete",
     .operands = "NAME",
     .summary = "Delete a backup before it expires",
     .uses = USES_CLUSTER,
     .run = cmd_backup_delete},
    {.path = "backup resume",
     .summary = "Continue the scheduled backups after a restore",
     .uses = USES_CLUSTER,
     .run = cmd_backup_resume},
    {.path = "backup unschedule",
     .summary = "Stop taking scheduled backups",
     .uses = USES_CLUSTER,
     .run = cmd_backup_unschedule},
    {.path = "restore",
     .group = CLI_GROUP_RECOVERY,
     .summary = "Restore a cluster from a backup or from a surviving master's data",
     .run = cmd_restore},
    {.path = "verify",
     .group = CLI_GROUP_RECOVERY,
     .summary = "Verify the data on disk: checksums, hash chain, digests and signed heads",
     .uses = USES_CLUSTER,
     .run = cmd_verify},
    {0},
};

const struct verb *const legacy_data[] = {NULL};
