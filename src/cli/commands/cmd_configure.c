/* `logship configure` changes the options of this machine's master and node. */
#include "cli/commands/commands.h"

#include "setup/procedures/configure.h"

static const char about[] =
    "Check this machine's configuration file, and restart the master and the node agent if it\n"
    "changes their options. A mistake is refused before anything is stopped. If a service does\n"
    "not become ready, or the command is interrupted, the previous configuration is put back.\n"
    "Containers keep running. The file has a section for each command, with its options:\n\n"
    "    master:\n"
    "      edges: 2\n"
    "    node:\n"
    "      label: {zone: a}\n"
    "      system-reserved: {cpu: 500m, memory: 1Gi}\n\n"
    "An option that is removed from the file gets its earlier value back. Configure one master\n"
    "at a time, so that the others keep a quorum.";

int cmd_configure(struct invocation *c, struct error *err)
{
    static struct config_file file;
    static struct machine m = {.new_config = &file};
    const char *path = NULL;
    struct option_duration timeout = {.ms = 2 * 60 * 1000ull};
    const struct option_row rows[] = {
        {.name = "config",
         .letter = 'f',
         OPTION_IN(path),
         .help = "FILE  the file to copy to " CONFIG_FILE_NAME
                 " in the configuration directory (default: the one that is there)"},
        {.name = "check", OPTION_IN(m.checks_only), .help = "only check the file"},
        {.name = "timeout",
         OPTION_IN(timeout),
         .help = "DURATION  time for each service to become ready (default: 2m)"},
        MACHINE_DIR_OPTIONS(m)};
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    if (timeout.ms < 1000 || timeout.ms > 24 * 3600 * 1000ull)
        return cli_usage(c, "--timeout must be between 1s and 24h");
    if (!path)
        path =
            istr_printf("%s/" CONFIG_FILE_NAME, m.config_dir ? m.config_dir : MACHINE_CONFIG_DIR);
    rc = config_file_read(path, &file, err);
    return rc ? rc : configure_run(&m, (unsigned)(timeout.ms / 1000), err);
}
