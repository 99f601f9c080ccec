#include "cli/commands/commands.h"

#include "cli/command/help.h"

extern const struct cli_command commands_machine[];
extern const struct verb *const legacy_machine[];
extern const struct cli_command commands_admin[];
extern const struct verb *const legacy_admin[];
extern const struct cli_command commands_past[];
extern const struct verb *const legacy_past[];
extern const struct cli_command commands_data[];
extern const struct verb *const legacy_data[];
extern const struct cli_command commands_transfer[];
extern const struct verb *const legacy_transfer[];
extern const struct cli_command commands_bench[];
extern const struct verb *const legacy_bench[];

static const struct cli_command commands_other[] = {
    {.path = "help",
     .operands = "[COMMAND...]",
     .group = CLI_GROUP_OTHER,
     .summary = "Show the help of a command",
     .outputs = OUTPUT_DOCUMENTS,
     .run = cmd_help},
    {.path = "complete",
     .operands = "[-- WORD...]",
     .group = CLI_GROUP_OTHER,
     .summary = "Complete a command line for a shell",
     .run = cmd_complete},
    {.path = "version",
     .alias = "--version",
     .group = CLI_GROUP_OTHER,
     .summary = "Print the version",
     .run = cmd_version},
    {0},
};

static int run_legacy(int argc, char **argv)
{
    const struct verb *const *parts[] = {legacy_machine, legacy_admin,    legacy_past,
                                         legacy_data,    legacy_transfer, legacy_bench};
    for (size_t i = 0; argc > 1 && i < 6; i++)
        for (const struct verb *const *v = parts[i]; *v; v++)
            if (!strcmp((*v)->name, argv[1])) return (*v)->run(argc - 1, argv + 1);
    return -1;
}

int commands_run(int argc, char **argv)
{
    static struct cli_command table[200];
    const struct cli_command *parts[] = {commands_machine, commands_admin,    commands_past,
                                         commands_data,    commands_transfer, commands_bench,
                                         commands_other};
    size_t n = 0;
    for (size_t i = 0; i < 7; i++)
        for (const struct cli_command *row = parts[i]; row->path; row++) table[n++] = *row;
    cli_legacy = run_legacy;
    return cli_dispatch(table, argc, argv);
}
