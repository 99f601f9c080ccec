/* Parses the command line of the subcommands that query one object at one point in time. */
#include "cli/past/ask/past_cli.h"

int past_cli_object_verb(const char *verb, const char *about, past_object_fn *run, int argc,
                         char **argv)
{
    struct past_cli p = {0};
    struct past_target t = {0};
    const char *as_of = NULL;
    int words = 0;
    const struct option_row rows[] = {
        {.name = "as-of",
         OPTION_IN(as_of),
         .help = "TIME  use the state at this time or revision (default: now)"},
        PAST_OPTIONS(p),
    };
    struct error err = {0};
    int rc = OPTIONS_PARSE(verb, about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    rc = past_target_parse(argv + 1, words, &t, &err);
    if (!rc) rc = run(&p, &t, as_of, &err);
    past_target_free(&t);
    past_cli_close(&p);
    return rc ? cli_fail(verb, &err) : 0;
}
