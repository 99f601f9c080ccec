/* `logship past drift` compares live objects with their manifests. */
#include "client/drift/drift.h"
#include "base/mem.h"
#include "cli/past/clusters.h"
#include "cli/past/past.h"
#include "cli/past/text/changes_text.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"
#include "terminal/who.h"

static const char about[] =
    "Show how live objects differ from their manifests, and who made those changes. FILE can\n"
    "also be a directory, or - for standard input. As with 'kubectl diff', the exit status is 0\n"
    "if there are no differences, 1 if there are, and 2 or higher after an error. The\n"
    "comparison uses a dry run of 'kubectl apply', so you need permission to patch the objects.\n\n"
    "    kubectl past drift -f manifests/";

struct drift_args {
    struct past_cli past;
    struct recorded_cluster source;
    struct option_list files;
    bool recursive;
};

static void put_row(const struct drift_args *w, struct grid *g, struct mp item, struct mp field)
{
    buf_auto struct buf object = BUF_INIT, time = BUF_INIT, who = BUF_INIT;
    struct str when = mp_str(mp_get(field, "time")), change = mp_str(mp_get(item, "change"));
    put_object_name(item, &object);
    put_local_text(w->past.zone, when.n ? when : STR("-"), &time);
    grid_cell(g, GRID_PLAIN, buf_str(&object));
    if (str_is(change, "changed")) {
        field_put(g, mp_str(mp_get(item, "resource")), mp_str(mp_get(item, "name")), field,
                  w->past.wide);
    } else {
        grid_printf(g, GRID_BOLD, "(%.*s)", STR_ARGS(change));
        grid_cell(g, GRID_PLAIN, STR("-"));
        grid_cell(g, GRID_PLAIN, STR("-"));
    }
    who_put(field, false, &who);
    grid_cell(g, GRID_YELLOW, who.len ? buf_str(&who) : STR("-"));
    grid_cell(g, GRID_DIM, buf_str(&time));
    grid_end_row(g);
}

static void drift_show(const struct drift_args *w, struct mp items)
{
    struct grid g = {0};
    GRID_TITLES(&g, "OBJECT", "FIELD", "FILE", "LIVE", "WHO", "TIME");
    mp_each(it, items) {
        struct mp fields = mp_get(it.value, "fields");
        if (!fields.count) put_row(w, &g, it.value, (struct mp){0});
        mp_each(f, fields) put_row(w, &g, it.value, f.value);
    }
    output_show_grid(&g);
}

/* Returns an error, or whether there are differences. */
static int drift_work(void *ctx, struct error *err)
{
    struct drift_args *w = ctx;
    buf_auto struct buf all = BUF_INIT;
    int rc = drift_find(&w->past, &w->source, &w->files, w->recursive, &all, err);
    recorded_cluster_close(&w->source);
    /* A missing file or namespace is a failure here, and not an object that this cluster lacks. */
    if (rc) return rc == E_NOTFOUND ? E_INVALID : rc;
    struct mp items = mp_get(mp_read_buf(&all), "items");
    if (!past_cli_print_document(&w->past, buf_str(&all)) && items.count) drift_show(w, items);
    return items.count > 0;
}

int cmd_past_drift(struct invocation *c, struct error *err)
{
    struct drift_args w = {0};
    const struct option_row rows[] = {
        {.name = "filename",
         .letter = 'f',
         .required = true,
         OPTION_IN(w.files),
         .help = "FILE  manifests to compare with; may be repeated"},
        {.name = "recursive",
         .letter = 'R',
         OPTION_IN(w.recursive),
         .help = "read the directories in --filename recursively"},
        RECORDED_CLUSTER_OPTIONS(w.source),
    };
    int rc = PAST_PARSE(c, &w.past, about, rows, NULL);
    if (!rc) rc = clusters_print_sections(&w.past, drift_work, &w, err);
    mem_free(w.files.items);
    past_cli_close(&w.past);
    return rc;
}
