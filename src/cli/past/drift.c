/* `logship past drift` compares live objects with their manifests. */
#include "base/mem.h"
#include "cli/past/clusters.h"
#include "cli/past/past.h"
#include "cli/past/text/changes_text.h"
#include "client/catalog.h"
#include "client/manifests.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "proto/schema/schema.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"
#include "terminal/who.h"
#include "transfer/drift/compare.h"

#include <stdio.h>
#include <sys/stat.h>

static const char about[] =
    "Show how live objects differ from their manifests, and who made those changes. FILE can\n"
    "also be a directory, or - for standard input. As with 'kubectl diff', the exit status is 0\n"
    "if there are no differences, 1 if there are, and 2 or higher after an error. The\n"
    "comparison uses a dry run of 'kubectl apply', so you need permission to patch the objects.\n\n"
    "    kubectl past drift -f manifests/";

struct drift_args {
    struct past_cli past;
    struct option_list files;
    bool recursive;
    struct catalog types;
    struct record_list items; /* The objects that differ from their manifests. */
    unsigned seen;            /* The number of objects read from the files so far. */
};

/* Requests a dry run of server-side apply, which returns the object that applying the manifest would produce. */
static int ask_applied(struct drift_args *w, const char *path, struct mp object,
                       struct session_answer *out, struct error *err)
{
    buf_auto struct buf target = BUF_INIT, json = BUF_INIT;
    buf_printf(&target, "%s?dryRun=All&force=true&fieldManager=kubectl-past", path);
    json_write(object, &json);
    const struct session_call call = {.method = "PATCH",
                                      .path = target.data,
                                      .content_type = "application/apply-patch+yaml",
                                      .body = buf_str(&json),
                                      .is_idempotent = true};
    return session_fetch(w->past.session, &call, out, err);
}

static int ask_changes(struct drift_args *w, const struct api_type *t, const char *ns,
                       const char *name, struct session_answer *out, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    buf_puts(&target, "/logship/past/changes?order=newest&limit=200");
    session_put_param(&target, "resource", t->key);
    session_put_param(&target, "namespace", t->namespaced ? ns : NULL);
    session_put_param(&target, "name", name);
    return past_cli_ask(&w->past, target.data, out, err);
}

static void put_item(struct drift_args *w, const struct api_type *t, const char *ns,
                     const char *name, const char *change, struct str fields)
{
    record_list_add(&w->items, RECORD(FIELD_TEXT("resource", t->key),
                                      FIELD_TEXT("namespace", t->namespaced ? ns : ""),
                                      FIELD_TEXT("name", name), FIELD_TEXT("change", change),
                                      FIELD_VALUE("fields", fields)));
}

/* Records an object that does not exist. If it once did, the record says who deleted it. */
static void put_missing(struct drift_args *w, const struct api_type *t, const char *ns,
                        const char *name, struct mp changes)
{
    buf_auto struct buf fields = BUF_INIT;
    struct mp last = mp_at(changes, 0);
    struct record_field deletion =
        RECORD(FIELD_TEXT("path", ""), FIELD_COPY("who", last), FIELD_COPY("caller", last),
               FIELD_COPY("time", last), FIELD_COPY("revision", last));
    record_write(&fields, FIELD_ARRAY(NULL, FIELD_IF(last.type == MP_MAP, deletion)));
    put_item(w, t, ns, name, last.type == MP_MAP ? "deleted" : "never created", buf_str(&fields));
}

static int compare_live(struct drift_args *w, const struct api_type *t, const char *path,
                        struct mp object, const char *ns, const char *name,
                        const struct session_answer *live, struct error *err)
{
    session_answer_auto struct session_answer applied = {0}, changes = {0};
    buf_auto struct buf fields = BUF_INIT;
    const struct kind_version *version = NULL;
    int rc = ask_applied(w, path, object, &applied, err);
    if (!rc) rc = ask_changes(w, t, ns, name, &changes, err);
    if (rc) return rc;
    kind_by_gvk(str_of(t->api_version), str_of(t->kind), &version);
    const struct drift_question q = {
        .type = version ? version->type : NULL,
        .file = object,
        .applied = mp_read_buf(&applied.packed),
        .live = mp_read_buf(&live->packed),
        .changes = mp_get(mp_read_buf(&changes.packed), "items"),
    };
    if (drift_compare(&q, &fields)) put_item(w, t, ns, name, "changed", buf_str(&fields));
    return 0;
}

static int take_object(void *ctx, const char *file, struct mp object, struct error *err)
{
    struct drift_args *w = ctx;
    session_answer_auto struct session_answer live = {0}, changes = {0};
    buf_auto struct buf path = BUF_INIT;
    struct mp version = mp_get(object, "apiVersion"), kind = mp_get(object, "kind");
    const struct api_type *t = catalog_find_by_kind(&w->types, mp_str(version), mp_str(kind));
    mem_auto char *own = object_text(object, "metadata.namespace"),
                  *name = object_text(object, "metadata.name");
    w->seen++;
    const char *ns = *own ? own : w->past.ns ? w->past.ns : session_namespace(w->past.session);
    if (!t)
        return error_set(err, E_INVALID, "%s: the cluster has no kind %.*s of %.*s", file,
                         STR_ARGS(kind.s), STR_ARGS(version.s));
    if (!*name) return error_set(err, E_INVALID, "%s: a %s has no name", file, t->kind);
    type_path(t, ns, name, &path);
    int rc = past_cli_ask(&w->past, path.data, &live, err);
    if (rc == E_NOTFOUND) {
        rc = ask_changes(w, t, ns, name, &changes, err);
        if (!rc) put_missing(w, t, ns, name, mp_get(mp_read_buf(&changes.packed), "items"));
    } else if (!rc) {
        rc = compare_live(w, t, path.data, object, ns, name, &live, err);
    }
    return rc ? error_wrap(err, rc, "%s: %s/%s", file, t->key, name) : 0;
}

static void put_row(const struct drift_args *w, struct grid *g, struct mp item, struct mp field)
{
    buf_auto struct buf object = BUF_INIT, time = BUF_INIT, who = BUF_INIT;
    struct str when = mp_str(mp_get(field, "time")), change = mp_str(mp_get(item, "change"));
    put_object_name(item, &object);
    put_local_text(w->past.zone, when.n ? when : STR("-"), &time);
    grid_cell(g, GRID_PLAIN, buf_str(&object));
    if (str_is(change, "changed")) {
        field_put(g, mp_str(mp_get(item, "resource")), field, w->past.wide);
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
    static const char *const titles[] = {"OBJECT", "FIELD", "FILE", "LIVE", "WHO", "TIME"};
    struct grid g = {0};
    grid_titles(&g, titles, COUNT_OF(titles));
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it);) {
        struct mp fields = mp_get(it.value, "fields");
        if (!fields.count) put_row(w, &g, it.value, (struct mp){0});
        for (struct mp_iter f = mp_items(fields); mp_iter_next(&f);)
            put_row(w, &g, it.value, f.value);
    }
    output_show_grid(&g);
}

static bool is_stream(const char *path)
{
    struct stat file;
    return !strcmp(path, "-") ||
           (stat(path, &file) == 0 && !S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode));
}

/* Returns an error, or whether there are differences. */
static int drift_work(void *ctx, const struct site *s, struct error *err)
{
    struct drift_args *w = ctx;
    buf_auto struct buf all = BUF_INIT;
    int rc = past_cli_open(&w->past, err);
    if (!rc) rc = catalog_load(&w->types, w->past.session, "", err);
    for (size_t i = 0; !rc && i < w->files.count; i++) {
        unsigned before = w->seen;
        if (s && is_stream(w->files.items[i]))
            return error_set(err, E_INVALID,
                             "--clusters reads the manifests once for each cluster, so save them "
                             "in a file instead of using a pipe");
        rc = manifests_read(w->files.items[i], w->recursive, take_object, w, err);
        if (!rc && w->seen == before)
            rc = error_set(err, E_INVALID, "%s has no manifests%s", w->files.items[i],
                           w->recursive ? "" : "; with -R, folders below are read too");
    }
    /* A missing file or namespace is a failure here, and not an object that this cluster lacks. */
    if (rc) return rc == E_NOTFOUND ? E_INVALID : rc;
    record_write(&all, RECORD(FIELD_TEXT("kind", "DriftList"), FIELD_LIST("items", &w->items)));
    if (!past_cli_print_document(&w->past, buf_str(&all)) && w->items.count)
        drift_show(w, mp_get(mp_read_buf(&all), "items"));
    return w->items.count > 0;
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
    };
    int rc = PAST_PARSE(c, &w.past, about, rows, NULL);
    if (!rc) rc = clusters_print_sections(&w.past, drift_work, &w, err);
    catalog_free(&w.types);
    record_list_free(&w.items);
    mem_free(w.files.items);
    past_cli_close(&w.past);
    return rc;
}
