#include "cli/past/comparison.h"

#include "base/mem.h"
#include "cli/past/clusters.h"
#include "cli/past/text/comparison_text.h"
#include "terminal/pager.h"
#include "terminal/print.h"
#include "transfer/compare/sides.h"

/* Prints the types that were not compared, adds them to `out`, and returns whether there are any. */
static bool report_skipped(const struct comparison *c, struct record_list *out)
{
    for (int k = 0; k < SIDES; k++) {
        buf_auto struct buf line = BUF_INIT;
        struct mp skipped = mp_get(mp_read_buf(&c->snapshots[k]), "skipped");
        uint32_t i = 0;
        for (struct mp_iter it = mp_items(skipped); mp_iter_next(&it);) {
            struct mp reason = mp_get(it.value, "reason");
            record_list_add(
                out, RECORD(FIELD_TEXT("cluster", c->sites.items[k].name), FIELD_OTHERS(it.value)));
            buf_printf(&line, "%s%.*s", line.len ? ", " : "",
                       STR_ARGS(mp_str(mp_get(it.value, "resource"))));
            if (mp_same(reason, mp_get(mp_at(skipped, ++i), "reason"))) continue;
            print_line(stderr, "Not compared in %s: %s, because %.*s", c->sites.items[k].name,
                       line.data, STR_ARGS(reason.s));
            buf_clear(&line);
        }
    }
    return out->count;
}

static void say_nothing_differs(const struct comparison *c)
{
    const struct past_target *t = &c->past->target;
    buf_auto struct buf what = BUF_INIT;
    if (t->name)
        buf_printf(&what, " in %s/%s%s", t->type, t->name,
                   c->has_dependencies ? " and what it depends on" : "");
    else if (t->type)
        buf_printf(&what, " in %s", t->type);
    else if (*c->pairs.ns[0])
        buf_printf(&what, " in the namespace %s", c->pairs.ns[0]);
    print_line(stderr, "Nothing differs between %s and %s%.*s.", c->sites.items[0].name,
               c->sites.items[1].name, STR_ARGS(buf_str(&what)));
}

static void show_comparison(const struct comparison *c, struct mp items)
{
    struct grid g = {0};
    const struct changes_style style = {
        .zone = c->past->zone, .wide = c->past->wide, .namespaces = c->past->all};
    comparison_put(&g, items, &style);
    output_show_grid(&g);
}

static int print_comparison(struct comparison *c, struct error *err)
{
    record_list_auto struct record_list items = {0}, clusters = {0}, skipped = {0};
    buf_auto struct buf document = BUF_INIT;
    const char *const names[SIDES] = {c->sites.items[0].name, c->sites.items[1].name};
    int status = clusters_report(c->past, &c->sites, err);
    if (report_skipped(c, &skipped)) status = SITES_EXIT_INCOMPLETE;
    size_t differing = 0;
    for (int k = 0; k < SIDES; k++)
        site_add_record(&c->sites, &c->sites.items[k], (struct mp){0}, &clusters);
    for (size_t i = 0; i < c->pairs.count; i++) differing += c->pairs.items[i]->row_count > 0;
    if (differing) comparison_find_authors(c);
    for (size_t i = 0; i < c->pairs.count; i++)
        if (c->pairs.items[i]->row_count) pair_add_record(c->pairs.items[i], names, &items);
    record_write(&document,
                 RECORD(FIELD_TEXT("kind", "ClusterComparison"), FIELD_LIST("clusters", &clusters),
                        FIELD_LIST("skipped", &skipped), FIELD_LIST("items", &items)));
    bool is_table = !past_cli_print_document(c->past, buf_str(&document));
    if (is_table && differing) show_comparison(c, mp_get(mp_read_buf(&document), "items"));
    if (is_table && !differing) say_nothing_differs(c);
    if (differing > SNAPSHOT_AUTHORS_MAX)
        fprintf(stderr,
                "Authors are shown for the first %d objects only: name a namespace or a type.\n",
                SNAPSHOT_AUTHORS_MAX);
    return differing ? 1 : status;
}

int comparison_run(struct past_cli *p, struct error *err)
{
    struct comparison c = {.past = p};
    int rc = comparison_read(&c, err);
    if (!rc) rc = print_comparison(&c, err);
    comparison_free(&c);
    return rc;
}
