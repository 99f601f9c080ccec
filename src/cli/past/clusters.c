#include "cli/past/clusters.h"

#include "client/clusters/choose.h"
#include "proto/codec/json.h"
#include "terminal/grid.h"
#include "terminal/pager.h"

#include <inttypes.h>

static void print_notes(const struct past_cli *p, struct site_list *l)
{
    buf_auto struct buf notes = BUF_INIT;
    for (struct site *s = l->items; s < l->items + l->count; s++)
        if (!s->source || s->source == s) site_print_messages(s);
    sites_put_notes(l, p->zone, &notes);
    if (notes.len) fputs(notes.data, stderr);
}

int clusters_report(const struct past_cli *p, struct site_list *l, struct error *err)
{
    print_notes(p, l);
    return sites_exit_status(l, err);
}

/* --- sections --- */

static bool has_section(const struct site *s)
{
    return s->source == s && s->report.state == SITE_ANSWERED && s->output.len;
}

/* Converts the output of each site to msgpack. A site whose output is not JSON has failed. */
static void parse_sections(struct site_list *l)
{
    for (struct site *s = l->items; s < l->items + l->count; s++) {
        if (s->report.state != SITE_ANSWERED || !s->output.len) continue;
        buf_auto struct buf json = s->output;
        s->output = BUF_INIT;
        int rc = json_parse_response(buf_str(&json), &s->output, &s->report.error);
        if (!rc) continue;
        error_wrap(&s->report.error, rc, "cannot read the result");
        s->report.state = SITE_FAILED;
    }
    sites_assess(l);
}

static void print_section_document(const struct past_cli *p, struct site_list *l)
{
    record_list_auto struct record_list clusters = {0};
    buf_auto struct buf document = BUF_INIT;
    parse_sections(l);
    for (const struct site *s = l->items; s < l->items + l->count; s++)
        site_add_record(l, s, has_section(s) ? mp_read_buf(&s->output) : (struct mp){0}, &clusters);
    record_write(&document,
                 RECORD(FIELD_TEXT("kind", "ClusterResults"), FIELD_LIST("clusters", &clusters)));
    past_cli_print_document(p, buf_str(&document));
}

static void put_section_title(const struct site_list *l, const struct site *s, struct buf *out)
{
    buf_auto struct buf others = BUF_INIT;
    grid_auto struct grid g = {0};
    for (const struct site *other = l->items; other < l->items + l->count; other++)
        if (other != s && other->source == s)
            buf_printf(&others, "%s%s", others.len ? ", " : " (the same cluster as ", other->name);
    buf_puts(&others, others.len ? ")" : "");
    GRID_LAST(&g, GRID_BOLD, "== %s%.*s ==", s->name, STR_ARGS(buf_str(&others)));
    grid_write(&g, output_has_colors(), out);
}

static void print_section_text(const struct site_list *l)
{
    buf_auto struct buf text = BUF_INIT;
    for (const struct site *s = l->items; s < l->items + l->count; s++) {
        if (!has_section(s)) continue;
        if (text.len) buf_putc(&text, '\n');
        put_section_title(l, s, &text);
        buf_append(&text, s->output.data, s->output.len);
        if (text.data[text.len - 1] != '\n') buf_putc(&text, '\n');
    }
    if (text.len) output_show(buf_str(&text));
}

int clusters_print_sections(struct past_cli *p, site_work_fn *work, void *ctx, struct error *err)
{

    sites_auto struct site_list sites = {0};
    if (!p->clusters) return work(ctx, err);
    int rc = sites_choose(p, &sites, err);
    if (rc) return rc;
    sites_query(p, &sites, work, ctx);
    if (p->json || p->yaml || p->csv)
        print_section_document(p, &sites);
    else
        print_section_text(&sites);
    return clusters_report(p, &sites, err);
}

/* --- merged lists --- */

static void explain_merged(const struct site_list *l, const struct merge_options *o,
                           const struct merged_list *merged, bool is_table)
{
    if (is_table && merged->uncertain)
        fprintf(stderr,
                "~ marks times within %" PRId64
                " s of a row of another cluster: clocks may differ by that much, so their order is "
                "uncertain.\n",
                sites_uncertainty_ms(l) / 1000);
    if (merged->is_cut)
        fprintf(stderr, "Only the %s %" PRIu64 " shown: --limit 0 shows all.\n",
                o->oldest_first ? "oldest" : "newest", merged->entries);
}

static void print_merged(struct past_cli *p, void *ctx, const struct site_list *l,
                         const struct merge_options *o, void (*show)(void *ctx, struct mp list))
{
    record_list_auto struct record_list clusters = {0};
    buf_auto struct buf document = BUF_INIT;
    struct merged_list merged = {0};
    sites_merge(l, o, &merged);
    for (const struct site *s = l->items; s < l->items + l->count; s++) {
        buf_auto struct buf missing = BUF_INIT;
        struct mp list =
            s->report.state == SITE_ANSWERED ? mp_read_buf(&s->output) : (struct mp){0};
        if (mp_get(list, "notRecorded").type == MP_MAP)
            record_write(&missing, RECORD(FIELD_COPY("notRecorded", list)));
        site_add_record(l, s, mp_read_buf(&missing), &clusters);
        /* The table needs a column for the namespace if the contexts have different ones. */
        p->all |= strcmp(s->ns, l->items->ns) != 0;
    }
    record_write(&document,
                 RECORD(FIELD_TEXT("kind", "MergedList"), FIELD_LIST("clusters", &clusters),
                        FIELD_INT("uncertaintyMs", sites_uncertainty_ms(l)),
                        FIELD_BOOL("more", merged.is_cut), FIELD_LIST("items", &merged.items)));
    bool is_table = !past_cli_print_document(p, buf_str(&document));
    if (is_table && merged.items.count) show(ctx, mp_read_buf(&document));
    explain_merged(l, o, &merged, is_table);
    record_list_free(&merged.items);
}

int clusters_print_merged(struct past_cli *p, site_work_fn *work, void *ctx,
                          const struct merge_options *o, void (*show)(void *ctx, struct mp list),
                          struct error *err)
{
    sites_auto struct site_list sites = {0};
    if (!p->clusters) return work(ctx, err);
    int rc = sites_choose(p, &sites, err);
    if (rc) return rc;
    sites_query(p, &sites, work, ctx);
    print_merged(p, ctx, &sites, o, show);
    return clusters_report(p, &sites, err);
}

/* --- watches --- */

static int only_connect(void *ctx, struct error *err)
{
    (void)ctx;
    (void)err;
    return 0;
}

/* A cluster that is down is watched too, because it may return. Returns the number of watched sites. */
static size_t choose_watched(struct site_list *l)
{
    size_t count = 0;
    for (struct site *s = l->items; s < l->items + l->count; s++) {
        for (const struct site *other = l->items; !s->source && other < s; other++)
            if (!site_has_responded(other) && sites_look_equal(other, s)) s->source = other->source;
        if (!s->source) s->source = s;
        count += s->source == s;
    }
    return count;
}

int clusters_watch(struct past_cli *p, site_work_fn *work, void *ctx, struct error *err)
{
    sites_auto struct site_list sites = {0};
    int rc = sites_choose(p, &sites, err);
    if (rc) return rc;
    sites_query(p, &sites, only_connect, NULL);
    print_notes(p, &sites);
    size_t watched = choose_watched(&sites), failed = sites_stream(p, &sites, work, ctx);
    if (ferror(stdout)) return error_set(err, E_IO, "cannot write to stdout");
    if (failed == watched) return error_set(err, E_INVALID, "no cluster can be watched");
    return failed ? SITES_EXIT_INCOMPLETE : 0;
}
