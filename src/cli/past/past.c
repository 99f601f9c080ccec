#include "cli/past/past.h"

#include "base/mem.h"

#include <stdio.h>

struct past_verb {
    const char *name, *summary;
    int (*run)(int argc, char **argv);
};

static const struct past_verb verbs[] = {
    {.name = "changes",
     .summary = "Show who changed what, field by field",
     .run = past_verb_changes},
    {.name = "blame",
     .summary = "Show who last set each line of a manifest, and when",
     .run = past_verb_blame},
    {.name = "get",
     .summary = "Run 'kubectl get' at an earlier point in time",
     .run = past_verb_get},
    {.name = "describe",
     .summary = "Run 'kubectl describe' at an earlier point in time",
     .run = past_verb_describe},
    {.name = "why",
     .summary = "Trace an object's state back to the request that caused it",
     .run = past_verb_why},
    {.name = "restore",
     .summary = "Restore objects or a whole namespace to an earlier state",
     .run = past_verb_restore},
    {.name = "undo",
     .summary = "Revert the changes made since a given time",
     .run = past_verb_undo},
    {.name = "bisect",
     .summary = "Find the change that made a condition false",
     .run = past_verb_bisect},
    {.name = "diff",
     .summary = "Show the differences between two points in time",
     .run = past_verb_diff},
    {.name = "what-broke",
     .summary = "Show problems and the changes that likely caused them",
     .run = past_verb_what_broke},
    {.name = "outages",
     .summary = "Show when and why Services had too few endpoints or none",
     .run = past_verb_outages},
    {.name = "drift",
     .summary = "Show how objects differ from their manifests, and who changed them",
     .run = past_verb_drift},
    {.name = "audit", .summary = "Show everything that a user changed", .run = past_verb_audit},
    {.name = "trail",
     .summary = "Show what a person did, including with --as, tokens and certificates",
     .run = past_verb_trail},
    {.name = "access",
     .summary = "Show who opened shells, forwarded ports and read Secrets",
     .run = past_verb_access},
    {.name = "search", .summary = "Find where a value is or was stored", .run = past_verb_search},
    {.name = "erase", .summary = "Permanently erase old values", .run = past_verb_erase},
};

static int past_cli_usage(FILE *out)
{
    fprintf(out,
            "usage: %s past VERB [options]\n\n"
            "Query a cluster's history, undo changes and restore objects. Like kubectl, it needs\n"
            "only a kubeconfig. 'kubectl past' and 'logship past' are the same command.\n\n"
            "Specify times as 5m (ago), 00:05, 2026-12-20, 2026-12-20T03:12+01:00 or\n"
            "03:12@Europe/Berlin. A plain number is a revision.\n\n",
            cli_program);
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        fprintf(out, "  %-10s %s\n", verbs[i].name, verbs[i].summary);
    fprintf(out, "\nUse '%s past VERB --help' for more information about a command.\n",
            cli_program);
    return out == stdout ? 0 : 2;
}

int past_cli_main(int argc, char **argv)
{
    if (argc < 2) return past_cli_usage(stderr);
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0 ||
        strcmp(argv[1], "help") == 0)
        return past_cli_usage(stdout);
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        if (strcmp(argv[1], verbs[i].name) == 0) return verbs[i].run(argc - 1, argv + 1);
    fprintf(stderr, "%s past: there is no verb '%s'\n\n", cli_program, argv[1]);
    return past_cli_usage(stderr);
}
