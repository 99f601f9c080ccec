/* `logship past diff` shows what differs between two points in time, and who changed it. */
#include "base/mem.h"
#include "cli/past/ask/past_list.h"
#include "cli/past/text/changes_text.h"
#include "cli/past/text/pager.h"
#include "cli/past/text/who.h"

#include <stdio.h>

static const char about[] =
    "Show the differences between two points in time: the fields that changed in each object,\n"
    "and who changed them. Anything that was changed and then changed back is listed as\n"
    "'reverted'. Specify a TYPE or TYPE/NAME to limit the output to those objects. Status\n"
    "changes are shown with -o wide.\n\n"
    "    kubectl past diff --since 00:05 --until 00:10\n"
    "    kubectl past diff deployments --since 1d -A";

/* Returns the users who changed the object. Masters that do not report impersonation send only "who", without
 * "actors". */
static struct mp actors_of(struct mp item)
{
    struct mp actors = mp_get(item, "actors");
    return actors.type == MP_END ? mp_get(item, "who") : actors;
}

static void put_names(struct grid *g, struct mp item)
{
    buf_auto struct buf names = BUF_INIT;
    for (struct mp_iter it = mp_items(actors_of(item)); mp_iter_next(&it);) {
        struct str name = who_short(mp_str(it.value));
        if (names.len) buf_putc(&names, ',');
        if (name.n)
            buf_append(&names, name.p, name.n);
        else
            who_put(it.value, false, &names);
    }
    grid_cell(g, GRID_PLAIN, names.len ? buf_str(&names) : STR("-"));
}

static void put_start(const struct past_cli *p, struct grid *g, struct mp item, struct str change)
{
    buf_auto struct buf object = BUF_INIT;
    struct str ns = mp_str(mp_get(item, "namespace"));
    put_object_name(item, &object);
    if (p->all) grid_cell(g, GRID_PLAIN, ns.p ? ns : STR(""));
    grid_cell(g, GRID_PLAIN, buf_str(&object));
    grid_cell(g, GRID_YELLOW, change);
    put_names(g, item);
}

static bool is_user(struct mp name)
{
    return name.type == MP_STR && name.s.n && !who_is_cluster(name.s);
}

static bool was_touched_by_users(struct mp item)
{
    for (struct mp_iter it = mp_items(actors_of(item)); mp_iter_next(&it);)
        if (is_user(it.value) || is_user(mp_get(it.value, "who")) ||
            is_user(mp_path(it.value, "caller.user")))
            return true;
    return false;
}

static struct str what_happened(struct mp item)
{
    if (mp_bool(mp_get(item, "recreated"), false)) return STR("recreated");
    if (mp_bool(mp_get(item, "temporary"), false)) return STR("created and deleted");
    return mp_str(mp_get(item, "change"));
}

/* Adds the rows for one object. Status fields are shown only with -o wide, because their timestamps and counts say
 * little about what was changed. If no field remains, the object is shown as reverted if a user touched it, and is
 * omitted otherwise. */
static void put_item(const struct past_cli *p, struct grid *g, struct mp item)
{
    struct str change = what_happened(item);
    bool whole = str_is(change, "created") || str_is(change, "deleted");
    unsigned shown = 0;
    for (struct mp_iter it = mp_items(mp_get(item, "fields")); mp_iter_next(&it);) {
        bool status = str_starts(mp_str(mp_get(it.value, "path")), "status");
        if (!p->wide && (whole || status)) continue;
        put_start(p, g, item, change);
        field_put(g, mp_str(mp_get(item, "resource")), it.value, p->wide);
        grid_end_row(g);
        shown++;
    }
    if (shown || (!whole && !was_touched_by_users(item))) return;
    put_start(p, g, item, str_is(change, "changed") ? STR("reverted") : change);
    grid_end_row(g);
}

static void diff_show(const struct past_cli *p, struct mp items, bool no_consequences)
{
    static const char *const titles[] = {"OBJECT", "CHANGE", "WHO", "FIELD", "OLD", "NEW"};
    struct grid g = {0};
    buf_auto struct buf text = BUF_INIT;
    if (p->all) grid_cell(&g, GRID_BOLD, STR("NAMESPACE"));
    grid_titles(&g, titles, COUNT_OF(titles));
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it);)
        if (!no_consequences || was_touched_by_users(it.value)) put_item(p, &g, it.value);
    grid_write(&g, output_has_colors(), &text);
    output_show(buf_str(&text));
    grid_free(&g);
}

static int diff_run(struct past_cli *p, struct past_target *t, const char *since, const char *until,
                    bool no_consequences, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    int rc = past_cli_open(p, err);
    if (!rc) rc = past_cli_resolve(p, t, err);
    buf_puts(&target, "/logship/past/diff");
    if (!rc) past_cli_target_params(p, t, &target);
    if (!rc) rc = past_cli_moment_param(p, &target, "since", since, err);
    if (!rc) rc = past_cli_moment_param(p, &target, "until", until, err);
    if (!rc) rc = past_cli_ask(p, target.data, &answer, err);
    if (rc || past_cli_print_document(p, buf_str(&answer.packed))) return rc;
    struct mp items = mp_get(mp_read_buf(&answer.packed), "items");
    if (items.count)
        diff_show(p, items, no_consequences);
    else if (!t->name || !(rc = past_cli_check_existed(p, t, err)))
        fputs("Nothing differs.\n", stderr);
    return rc;
}

int past_verb_diff(int argc, char **argv)
{
    struct past_cli p = {0};
    struct past_target t = {0};
    const char *since = NULL, *until = NULL;
    bool no_consequences = false;
    int words = 0;
    const struct option_row rows[] = {
        {.name = "since",
         OPTION_IN(since),
         .help = "TIME  the earlier time or revision",
         .required = true},
        {.name = "until",
         OPTION_IN(until),
         .help = "TIME  the later time or revision (default: now)"},
        {.name = "no-consequences",
         OPTION_IN(no_consequences),
         .help = "omit objects that only controllers and nodes changed"},
        PAST_OPTIONS(p),
    };
    struct error err = {0};
    int rc = OPTIONS_PARSE("past diff", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    rc = past_target_parse(argv + 1, words, &t, &err);
    if (!rc) rc = diff_run(&p, &t, since, until, no_consequences, &err);
    past_target_free(&t);
    past_cli_close(&p);
    return rc ? cli_fail("past diff", &err) : 0;
}
