/* Parses the command line of the subcommands that query one object at one point in time. */
#include "cli/past/clusters/clusters.h"
#include "cli/past/past.h"

struct object_args {
    struct past_cli past;
    struct past_target target;
    const char *as_of;
    past_object_fn *run;
};

static int object_work(void *ctx, const struct site *s, struct error *err)
{
    struct object_args *w = ctx;
    (void)s;
    return w->run(&w->past, &w->target, w->as_of, err);
}

int past_cli_object_verb(const char *verb, const char *about, past_object_fn *run, int argc,
                         char **argv)
{
    struct object_args w = {.run = run};
    int words = 0;
    const struct option_row rows[] = {
        {.name = "as-of",
         OPTION_IN(w.as_of),
         .help = "TIME  use the state at this time or revision (default: now)"},
        CLUSTERS_OPTIONS(w.past),
        PAST_OPTIONS(w.past),
    };
    struct error err = {0};
    int rc = OPTIONS_PARSE(verb, about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    rc = past_target_parse(argv + 1, words, &w.target, &err);
    const struct clusters_query q = {
        .past = &w.past, .until = w.as_of, .work = object_work, .ctx = &w};
    if (!rc) rc = clusters_print_sections(&q, &err);
    past_target_free(&w.target);
    past_cli_close(&w.past);
    return rc < 0 ? cli_fail(verb, &err) : rc;
}
