/* `logship restore` creates new masters from a backup, or from the remaining data of a cluster that has lost its
 * quorum. */
#include "cli/commands/commands.h"

#include "setup/backup/restore_cluster.h"

static const char about[] =
    "Create a new quorum from a backup, or from the remaining data of a cluster that has\n"
    "permanently lost most of its masters. --from is a backup, one master's data directory, or\n"
    "a directory that contains m1, m2 and so on, in which case the most advanced log is used.\n"
    "The source is not modified.\n\n"
    "For a cluster created with 'logship up', --dir is the cluster directory, which holds its\n"
    "keys and certificates:\n\n"
    "  logship restore --from /mnt/monday --dir /tmp/ship &&\n"
    "      logship up --dir /tmp/ship --detach\n\n"
    "For masters on separate machines, --dir is a new directory that receives the data of all\n"
    "new masters, such as m4, m5 and m6. Move each one to its machine, and start\n"
    "'logship master' there with the new --id and the previous master's other options.\n\n"
    "--from can also be the location of scheduled backups. The cluster's keys are then written to\n"
    "the subdirectory 'keys' of a new --dir:\n\n"
    "  logship restore --from s3://backups/prod --passphrase-file passphrase --at 14:05:09 \\\n"
    "      --dir /tmp/restored\n\n"
    "The restored cluster continues at a higher revision than the lost cluster could have\n"
    "reached. Clients that saw later changes get '410 Gone' and relist. Masters of the lost\n"
    "quorum are rejected.";

int cmd_restore(struct invocation *c, struct error *err)
{
    struct restore_args w = {0};
    const struct option_row rows[] = {
        {.name = "from",
         OPTION_IN(w.from),
         .help = "PATH  a backup, the location of scheduled backups, or the data directory of a "
                 "stopped master",
         .required = true},
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  directory to write the new masters' data to",
         .required = true},
        FETCH_OPTIONS(w.fetch),
    };
    int rc = CLI_PARSE(c, about, rows);
    return rc ? rc : restore_cluster(&w, err);
}
