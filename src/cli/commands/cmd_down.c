/* `logship down` stops the processes of a local cluster. */
#include "cli/commands/commands.h"
#include "setup/local/cluster_stop.h"

static const char about[] =
    "Stop all processes of a local cluster and remove the containers of its pods. The cluster's\n"
    "data stays in DIR, and 'logship up --dir DIR' starts it again.";

static int cmd_down(int argc, char **argv)
{
    const char *dir = NULL;
    bool leave = false;
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(dir), .help = "DIR  cluster directory", .required = true},
        {.name = "leave-containers",
         OPTION_IN(leave),
         .help = "keep the containers running; the next 'logship up' adopts them"},
    };
    int rc = OPTIONS_PARSE("down", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct cluster_dir d;
    struct error err = {0};
    if (cluster_dir_open(&d, dir, NULL, &err)) return cli_fail("down", &err);
    cluster_stop(&d, leave);
    return 0;
}

const struct verb verb_down = {.name = "down", .summary = "Stop a local cluster", .run = cmd_down};
