#include "master/process/authentication_watch.h"

#include "api/auth/oidc/oidc_shared.h"
#include "api/server/advice.h"

enum { AUTHENTICATION_CHECK_MS = 1000 };

static int authentication_apply(struct watched_file *f, struct str text, struct error *err)
{
    struct authentication_config *config;
    int rc = authentication_config_parse(text, &config, err);
    if (!rc)
        oidc_shared_set_config(container_of(f, struct authentication_watch, file)->shared, config);
    return rc;
}

int authentication_watch_open(struct authentication_watch *w,
                              const struct authentication_options *options, struct error *err)
{
    if (!options->file && !options->text) return 0;
    *w = (struct authentication_watch){
        .shared = oidc_shared_new(options->algorithms),
        .file = {.path = options->file, .apply = authentication_apply}};
    return options->file ? watched_file_check(&w->file, err)
                         : authentication_apply(&w->file, str_of(options->text), err);
}

void authentication_watch_tick(struct authentication_watch *w, struct core *core)
{
    struct error err = {0};
    buf_auto struct buf lines = BUF_INIT;
    if (!w->shared || core_now_ms(core) < w->due_ms) return;
    w->due_ms = core_now_ms(core) + AUTHENTICATION_CHECK_MS;
    if (w->file.path && watched_file_check(&w->file, &err))
        advice_put_problem(
            &lines, ADVICE(ADVICE_CORRECT_FILE),
            "its authentication configuration has changed and cannot be used, so it keeps the "
            "previous one: %s",
            err.text);
    oidc_shared_put_problems(w->shared, &lines);
    health_problem_set_lines(&core->health_problems, HEALTH_AUTHENTICATION, HEALTH_NOTICE,
                             buf_str(&lines));
}
