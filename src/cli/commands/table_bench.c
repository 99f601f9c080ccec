#include "cli/commands/commands.h"

int cmd_bench(struct invocation *c, struct error *err);
int cmd_bench_run(struct invocation *c, struct error *err);
int cmd_bench_table(struct invocation *c, struct error *err);
int cmd_bench_replay(struct invocation *c, struct error *err);
int cmd_bench_schedule(struct invocation *c, struct error *err);
int cmd_bench_rollout(struct invocation *c, struct error *err);
int cmd_bench_list(struct invocation *c, struct error *err);
int cmd_bench_watch(struct invocation *c, struct error *err);
int cmd_bench_place(struct invocation *c, struct error *err);

const struct cli_command commands_bench[] = {
    {.path = "bench",
     .summary = "Benchmark scheduling, lists and watches",
     .group = CLI_GROUP_OTHER,
     .outputs = OUTPUT_JSON,
     .run = cmd_bench},
    {.path = "bench run",
     .operands = "[FILE...]",
     .summary = "Run workload files in the format of Kubernetes' scheduler_perf",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_run},
    {.path = "bench table",
     .operands = "[FILE...]",
     .summary = "Compare this build with the Kubernetes programs on PATH",
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_table},
    {.path = "bench replay",
     .operands = "FILE|DIR",
     .summary = "Replay the pod arrivals of a CSV trace or of a cluster's log",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_replay},
    {.path = "bench schedule",
     .summary = "Create pods through the API and wait until all are bound",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_schedule},
    {.path = "bench rollout",
     .summary = "Replace the pods of a Deployment with a rolling update",
     .uses = USES_CLUSTER,
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_rollout},
    {.path = "bench list",
     .summary = "List all pods several times, as JSON and as a table",
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_list},
    {.path = "bench watch",
     .summary = "Open many watches on one namespace and write to it",
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_watch},
    {.path = "bench place",
     .summary = "Run only the scheduler, without a cluster",
     .outputs = OUTPUT_JSON,
     .run = cmd_bench_place},
    {0},
};

const struct verb *const legacy_bench[] = {NULL};
