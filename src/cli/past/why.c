/* `logship past why` explains the chain of causes that led to an object's state. */
#include "cli/past/past.h"
#include "cli/past/text/changes_text.h"
#include "client/past/past_list.h"
#include "terminal/pager.h"

#include <stdio.h>

static const char about[] =
    "Explain how an object reached its state. The causes are described in sentences, newest\n"
    "first, back to a user's request, a lost node, or something that is missing.\n\n"
    "    kubectl past why pod/web-0\n"
    "    kubectl past why pod/web-0 --as-of 00:05";

static void why_show(const struct past_cli *p, struct mp chain)
{
    struct grid g = {0};
    buf_auto struct buf text = BUF_INIT;
    chain_put(&g, chain, p->zone);
    grid_write(&g, output_has_colors(), &text);
    output_show(buf_str(&text));
    grid_free(&g);
}

static int why_run(struct past_cli *p, struct past_target *t, const char *as_of, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    if (!t->name) return error_set(err, E_INVALID, "name an object, as TYPE/NAME");
    int rc = past_cli_open(p, err);
    if (!rc) rc = past_cli_resolve(p, t, err);
    buf_puts(&target, "/logship/past/why");
    if (!rc) past_cli_target_params(p, t, &target);
    if (!rc) rc = past_cli_moment_param(p, &target, "at", as_of, err);
    if (!rc) rc = past_cli_ask(p, target.data, &answer, err);
    if (rc == E_NOTFOUND && !as_of) return past_cli_error_never_existed(p, t, (struct mp){0}, err);
    if (rc || past_cli_print_document(p, buf_str(&answer.packed))) return rc;
    why_show(p, mp_get(mp_read_buf(&answer.packed), "chain"));
    if (strcmp(t->key, "services") == 0)
        fprintf(stderr, "When it had no endpoints, and why: %s past outages svc/%s\n", cli_program,
                t->name);
    return 0;
}

int past_verb_why(int argc, char **argv)
{
    return past_cli_object_verb("past why", about, why_run, argc, argv);
}
