#include "cli/past/past.h"

#include "base/mem.h"

#include <stdio.h>

struct past_verb {
    const char *name, *summary;
    int (*run)(int argc, char **argv);
    const char
        *single; /* Why the verb works on only one cluster, or NULL if it takes --clusters. */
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
     .run = past_verb_restore,
     .single = "it writes objects, and each cluster has its own preview and result"},
    {.name = "undo",
     .summary = "Revert the changes made since a given time",
     .run = past_verb_undo,
     .single = "it selects changes by their revisions, which belong to one cluster"},
    {.name = "bisect",
     .summary = "Find the change that made a condition false",
     .run = past_verb_bisect,
     .single = "it searches the revisions of one cluster"},
    {.name = "diff",
     .summary = "Show the differences between two points in time, or two clusters",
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
    {.name = "erase",
     .summary = "Permanently erase old values",
     .run = past_verb_erase,
     .single = "an erasure is permanent, so each cluster must be named on its own"},
};

static int past_cli_usage(FILE *out)
{
    fprintf(out,
            "usage: %s past VERB [options]\n\n"
            "Query a cluster's history, undo changes and restore objects. Like kubectl, it needs\n"
            "only a kubeconfig. 'kubectl past' and 'logship past' are the same command.\n\n"
            "Specify times as 5m (ago), 00:05, 2026-12-20, 2026-12-20T03:12+01:00 or\n"
            "03:12@Europe/Berlin. A plain number is a revision.\n\n"
            "With --clusters a,b,c, a query covers several kubeconfig contexts.\n\n",
            cli_program);
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        fprintf(out, "  %-10s %s\n", verbs[i].name, verbs[i].summary);
    fprintf(out, "\nUse '%s past VERB --help' for more information about a command.\n",
            cli_program);
    return out == stdout ? 0 : 2;
}

/* Returns how many arguments the option --clusters takes up if it starts with this one, and otherwise 0. */
static int clusters_words(const char *word)
{
    return !strcmp(word, "--clusters") ? 2 : str_starts(str_of(word), "--clusters=");
}

static int run_verb(const struct past_verb *verb, int argc, char **argv)
{
    for (int i = 1; verb->single && i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (!clusters_words(argv[i])) continue;
        fprintf(stderr,
                "%s past %s: --clusters is not supported, because %s. Run it for each cluster, "
                "with --context NAME or --kubeconfig FILE.\n",
                cli_program, verb->name, verb->single);
        return 2;
    }
    return verb->run(argc, argv);
}

int past_cli_main(int argc, char **argv)
{
    /* Like kubectl's own options, --clusters may precede the verb. Without a verb, it lists the changes. */
    int before = argc < 2 ? 0 : clusters_words(argv[1]);
    if (before && (argc <= 1 + before || argv[1 + before][0] == '-'))
        return past_verb_changes(argc, argv);
    if (before) {
        char *verb = argv[1 + before];
        memmove(&argv[2], &argv[1], (size_t)before * sizeof *argv);
        argv[1] = verb;
    }
    if (argc < 2) return past_cli_usage(stderr);
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0 ||
        strcmp(argv[1], "help") == 0)
        return past_cli_usage(stdout);
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        if (strcmp(argv[1], verbs[i].name) == 0) return run_verb(&verbs[i], argc - 1, argv + 1);
    fprintf(stderr, "%s past: there is no verb '%s'\n\n", cli_program, argv[1]);
    return past_cli_usage(stderr);
}
