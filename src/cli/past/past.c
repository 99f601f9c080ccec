#include "cli/past/past.h"

#include "base/mem.h"

#include <stdio.h>

struct past_verb {
    const char *name, *summary;
    int (*run)(int argc, char **argv);
};

static const struct past_verb verbs[] = {
    {.name = "changes",
     .summary = "who changed what: a line for each field",
     .run = past_verb_changes},
    {.name = "blame",
     .summary = "the manifest, with who set each line, and when",
     .run = past_verb_blame},
    {.name = "get", .summary = "kubectl get, as it was at a time", .run = past_verb_get},
    {.name = "describe",
     .summary = "kubectl describe, as it was at a time",
     .run = past_verb_describe},
    {.name = "why",
     .summary = "how something came about, back to the request",
     .run = past_verb_why},
    {.name = "restore",
     .summary = "gets objects or a whole namespace back",
     .run = past_verb_restore},
    {.name = "undo", .summary = "takes back what was changed since a time", .run = past_verb_undo},
    {.name = "bisect",
     .summary = "since which change a condition no longer holds",
     .run = past_verb_bisect},
    {.name = "diff", .summary = "what differs between two times", .run = past_verb_diff},
    {.name = "what-broke",
     .summary = "what is in trouble, and which change did it",
     .run = past_verb_what_broke},
    {.name = "outages",
     .summary = "when Services had no endpoints or too few, and why",
     .run = past_verb_outages},
    {.name = "drift",
     .summary = "what differs from manifests, and who changed it",
     .run = past_verb_drift},
    {.name = "audit", .summary = "everything that a user changed", .run = past_verb_audit},
    {.name = "trail",
     .summary = "what a person did, also with --as, tokens and certificates",
     .run = past_verb_trail},
    {.name = "access",
     .summary = "who opened shells, forwarded ports and read Secrets",
     .run = past_verb_access},
    {.name = "search",
     .summary = "where a value stands, and where it stood",
     .run = past_verb_search},
    {.name = "erase", .summary = "erases old values for good", .run = past_verb_erase},
};

static int past_cli_usage(FILE *out)
{
    fprintf(out,
            "usage: %s past VERB [options]\n\n"
            "Answers questions about the past of a cluster, and gets it back. Needs nothing but a\n"
            "kubeconfig, as kubectl; 'kubectl past' is the same as 'logship past'. Times are "
            "typed as\n"
            "5m (ago), 00:05, 2026-12-20, 2026-12-20T03:12+01:00 or 03:12@Europe/Berlin; a number\n"
            "is a revision.\n\n",
            cli_program);
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        fprintf(out, "  %-10s %s\n", verbs[i].name, verbs[i].summary);
    fprintf(out, "\n'%s past VERB --help' explains a verb.\n", cli_program);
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
