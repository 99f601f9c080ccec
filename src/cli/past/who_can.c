/* `logship past who-can` shows who had a permission, since when, and who granted it. */
#include "base/mem.h"
#include "cli/past/clusters.h"
#include "cli/past/past.h"
#include "history/replay/event_line.h"
#include "proto/schema/schema.h"
#include "terminal/grid.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"
#include "terminal/print.h"
#include "terminal/who.h"

static const char who_can_about[] =
    "Show the users, groups and ServiceAccounts that had a permission, through which binding and\n"
    "role, since when, and who granted it. The arguments are those of 'kubectl auth can-i'. With\n"
    "--since or --until, show everybody who had it at any time in that period, and who revoked "
    "it.\n\n"
    "    kubectl past who-can get secret/db -n shop --at 2026-12-20T03:00\n"
    "    kubectl past who-can create pods --subresource exec -A\n"
    "    kubectl past who-can list secrets --since 2026-12-20 --until 2026-12-21 -o csv\n"
    "    kubectl past who-can get /metrics";

struct who_can_args {
    struct past_cli past;
    const char *verb, *url, *subresource;
};

static void grant_put_cell(struct grid *g, enum grid_style style, struct str text)
{
    grid_cell(g, style, text.n ? text : STR("-"));
}

static void grant_put_reference(struct grid *g, struct mp reference)
{
    struct str kind = mp_str(mp_get(reference, "kind")), name = mp_str(mp_get(reference, "name"));
    grid_printf(g, GRID_PLAIN, "%.*s%s%.*s", STR_ARGS(kind), kind.n ? "/" : "-", STR_ARGS(name));
}

static void grant_put_change(const struct past_cli *p, struct grid *g, struct mp moment,
                             struct mp change)
{
    buf_auto struct buf time = BUF_INIT, who = BUF_INIT;
    if (mp_bool(mp_get(moment, "orEarlier"), false)) buf_puts(&time, "<=");
    put_local_text(p->zone, mp_str(mp_get(moment, "time")), &time);
    who_put(change, p->wide, &who);
    grant_put_cell(g, GRID_DIM, buf_str(&time));
    grant_put_cell(g, GRID_YELLOW, buf_str(&who));
}

/* The cluster's own accounts have long names, so their table is separate to keep that of people narrow. */
static void grants_put_table(const struct past_cli *p, struct mp items, bool of_cluster,
                             struct buf *out)
{
    grid_auto struct grid g = {0};
    bool is_period = p->since || p->until;
    mp_each(it, items) {
        struct mp item = it.value;
        struct str name = mp_str(mp_path(item, "subject.name")),
                   ns = mp_str(mp_get(item, "namespace"));
        bool is_group = mp_is(mp_path(item, "subject.kind"), "Group");
        if ((!is_group && who_is_cluster(name)) != of_cluster) continue;
        if (!g.count)
            GRID_TITLES(&g, "KIND", "SUBJECT", p->all ? "NAMESPACE" : NULL, "BINDING", "ROLE",
                        "SINCE", "GRANTED BY", is_period ? "UNTIL" : NULL,
                        is_period ? "REVOKED BY" : NULL, "HOW GRANTED");
        grant_put_cell(&g, GRID_PLAIN, mp_str(mp_path(item, "subject.kind")));
        grant_put_cell(&g, GRID_BOLD, name);
        if (p->all) grid_cell(&g, GRID_PLAIN, ns.n ? ns : STR("(all)"));
        grant_put_reference(&g, mp_get(item, "binding"));
        grant_put_reference(&g, mp_get(item, "role"));
        grant_put_change(p, &g, mp_get(item, "from"), mp_get(item, "granted"));
        if (is_period) grant_put_change(p, &g, mp_get(item, "to"), mp_get(item, "revoked"));
        grant_put_cell(&g, GRID_PLAIN, mp_str(mp_path(item, "granted.text")));
        grid_end_row(&g);
    }
    if (g.count && of_cluster) buf_puts(out, "\nSystem accounts:\n");
    if (g.count) grid_write(&g, output_has_colors(), out);
}

/* Only the short names of custom resources need discovery. The master resolves all other names, including those that
 * occur only in rules, and keeps the API group that the user chose. */
static int who_can_resolve(struct past_cli *p, struct error *err)
{
    struct past_target *t = &p->target;
    int rc = past_cli_open(p, err);
    if (rc || !t->type) return rc;
    bool is_literal =
        kind_find_known(t->type) || !strcmp(t->type, "users") || !strcmp(t->type, "groups");
    if (!is_literal) rc = past_cli_resolve(p, t, err);
    if (!t->key) t->key = mem_strdup(t->type);
    return p->lacks_type ? 0 : rc;
}

static int who_can_work(void *ctx, struct error *err)
{
    struct who_can_args *w = ctx;
    struct past_cli *p = &w->past;
    buf_auto struct buf target = BUF_INIT, text = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    int rc = who_can_resolve(p, err);
    if (!rc) rc = past_cli_put_query(p, "who-can", &target, err);
    if (rc) return rc;
    session_put_param(&target, "verb", w->verb);
    session_put_param(&target, "path", w->url);
    session_put_param(&target, "subresource", w->subresource);
    rc = past_cli_ask(p, target.data, &answer, err);
    if (rc == E_NOTFOUND)
        return error_wrap(err, E_UNSUPPORTED, "who-can needs a server of a newer version");
    if (rc) return rc;
    struct mp root = mp_read_buf(&answer.packed), items = mp_get(root, "items");
    if (items.type != MP_ARRAY)
        return error_set(err, E_INVALID, "the response of %s is not a list",
                         session_server(p->session));
    if (!past_cli_print_document(p, buf_str(&answer.packed))) {
        grants_put_table(p, items, false, &text);
        grants_put_table(p, items, true, &text);
        if (text.len) output_show(buf_str(&text));
    }
    mp_each(it, mp_get(root, "notes")) print_line(stderr, "%.*s", STR_ARGS(mp_str(it.value)));
    return 0;
}

/* Whoever spells a subresource as a rule does, such as "pods/exec", does not mean a pod with that name. */
static bool who_can_is_subresource(const struct past_target *t)
{
    /* The schema lacks most of these. An object of another kind may well be called "status". */
    static const char *const pairs[] = {
        "pods/exec",   "pods/attach",  "pods/portforward", "pods/proxy",   "pods/status",
        "nodes/proxy", "nodes/status", "services/proxy",   "secrets/past", "namespaces/past"};
    mem_auto char *pair = mem_printf("%s/%s", str_not_null(t->type), str_not_null(t->name));
    for (size_t i = 0; i < COUNT_OF(pairs); i++)
        if (strcmp(pair, pairs[i]) == 0) return true;
    for (unsigned i = 0; i < kind_builtin_count(); i++) {
        const struct kind *kind = kind_at(i);
        for (unsigned k = 0; str_is(str_of(t->type), kind->resource) && k < kind->subresource_count;
             k++)
            if (kind->subresources[k].target != TARGET_STATUS &&
                str_is(str_of(t->name), kind->subresources[k].name))
                return true;
    }
    return false;
}

static int who_can_read_operands(struct invocation *c, struct who_can_args *w, struct error *err)
{
    w->verb = c->operands[0];
    if (w->past.at && (w->past.since || w->past.until))
        return cli_usage(c, "specify either --at, or a period with --since and --until");
    if (c->operand_count == 2 && c->operands[1][0] == '/')
        w->url = c->operands[1];
    else if (past_target_parse(c->operands + 1, c->operand_count - 1, &w->past.target, err))
        return cli_usage(c, "%s", err->text);
    if (c->operand_count == 2 && !w->subresource && who_can_is_subresource(&w->past.target)) {
        w->subresource = strchr(c->operands[1], '/') + 1;
        mem_free(w->past.target.name);
        w->past.target.name = NULL;
        print_line(stderr,
                   "Showing the subresource %s. For an object with that name, write '%s %s'.",
                   c->operands[1], w->past.target.type, w->subresource);
    }
    return 0;
}

int cmd_past_who_can(struct invocation *c, struct error *err)
{
    struct who_can_args w = {0};
    const struct option_row rows[] = {
        {.name = "subresource",
         OPTION_IN(w.subresource),
         .help = "NAME  ask about a subresource, such as exec or log"},
        {PAST_AT_OPTION(w.past),
         .help = "TIME  use the roles at this time or revision (default: now)"},
        {.name = "since", OPTION_IN(w.past.since), .help = "TIME  start at this time or revision"},
        {.name = "until", OPTION_IN(w.past.until), .help = "TIME  end at this time or revision"},
    };
    int rc = PAST_PARSE(c, &w.past, who_can_about, rows, NULL);
    if (!rc) rc = who_can_read_operands(c, &w, err);
    if (!rc) rc = clusters_print_sections(&w.past, who_can_work, &w, err);
    past_cli_close(&w.past);
    return rc;
}
