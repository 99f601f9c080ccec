#include "cli/past/past.h"

#include "base/mem.h"

#include <stdio.h>

struct past_verb {
    const char *name, *summary;
    int (*run)(int argc, char **argv);
};

static const struct past_verb verbs[] = {
    {"changes", "who changed what: a line for each field", past_verb_changes},
    {"blame", "the manifest, with who set each line, and when", past_verb_blame},
    {"get", "kubectl get, as it was at a time", past_verb_get},
    {"describe", "kubectl describe, as it was at a time", past_verb_describe},
    {"why", "how something came about, back to the request", past_verb_why},
    {"restore", "gets objects or a whole namespace back", past_verb_restore},
    {"undo", "takes back what was changed since a time", past_verb_undo},
    {"bisect", "since which change a condition no longer holds", past_verb_bisect},
    {"diff", "what differs between two times", past_verb_diff},
    {"what-broke", "what is in trouble, and which change did it", past_verb_what_broke},
    {"outages", "when Services had no endpoints or too few, and why", past_verb_outages},
    {"drift", "what differs from manifests, and who changed it", past_verb_drift},
    {"audit", "everything that a user changed", past_verb_audit},
    {"trail", "what a person did, also with --as, tokens and certificates", past_verb_trail},
    {"access", "who opened shells, forwarded ports and read Secrets", past_verb_access},
    {"search", "where a value stands, and where it stood", past_verb_search},
    {"erase", "erases old values for good", past_verb_erase},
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
