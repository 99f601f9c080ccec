#include "cli/commands/commands.h"

#include "node/host/own_process.h"
#include "proto/log/features.h"

int cmd_version(struct invocation *c, struct error *err)
{
    (void)err;
    bool only_format = false;
    const struct option_row rows[] = {
        {.name = "log-format",
         OPTION_IN(only_format),
         .help = "print only the newest log format that this program reads"}};
    int rc = CLI_PARSE(c, "Print the version and the commit of this program.", rows);
    if (rc) return rc;
    if (only_format) return printf("%d\n", LEVEL_NEWEST) < 0;
    return puts(own_version_text) < 0;
}
