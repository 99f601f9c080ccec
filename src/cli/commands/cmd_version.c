#include "cli/commands/commands.h"

#include "version.h"

int cmd_version(struct invocation *c, struct error *err)
{
    (void)err;
    int rc = cli_parse(c, "Print the version and the commit of this program.", NULL, 0);
    if (rc) return rc;
    return puts("logship " LOGSHIP_VERSION " (commit " LOGSHIP_COMMIT
                ")\nbuild " LOGSHIP_BUILD_VERSION) < 0;
}
