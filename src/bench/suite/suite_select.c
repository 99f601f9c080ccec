/* Finds the workload files, and selects their workloads by name and label. */
#include "bench/suite/suite.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "bench/workload/workload_fields.h"
#include "proto/codec/yaml.h"

#include <sys/stat.h>

#define WORKLOAD_FILE_NAME "performance-config.yaml"

/* The shipped workloads are in the data directory of an installation, or in the source tree above a build. */
static int find_shipped_workloads(struct arena *arena, const char **out, struct error *err)
{
    static const char *const places[] = {"../share/logship/workloads", "../bench/workloads",
                                         "../../bench/workloads"};
    mem_auto char *program = realpath("/proc/self/exe", NULL);
    int n = program ? (int)(strrchr(program, '/') - program) : 0;
    for (size_t i = 0; program && i < COUNT_OF(places); i++) {
        mem_auto char *path = mem_printf("%.*s/%s/" WORKLOAD_FILE_NAME, n, program, places[i]);
        if (!files_exists(path)) continue;
        *out = arena_text(arena, str_of(path));
        return 0;
    }
    return error_set(
        err, E_NOTFOUND,
        "Logship's workloads are not in %.*s/%s; name a workload file, or the directory "
        "bench/workloads of the source tree",
        n, program ? program : "", places[0]);
}

static int read_workloads(struct arena *arena, const char *path, struct workload **out,
                          struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    struct stat st;
    if (!stat(path, &st) && S_ISDIR(st.st_mode)) {
        mem_auto char *inner = mem_printf("%s/" WORKLOAD_FILE_NAME, path);
        path = arena_text(arena, str_of(inner));
    }
    int rc = text_file_read(path, &text, err);
    if (rc) return rc;
    rc = workload_file_parse(arena, path, buf_str(&text), out, err);
    return rc ? error_wrap(err, rc, "%s", path) : 0;
}

static int parse_params(struct arena *arena, const struct option_list *given, struct mp *out,
                        struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    record_list_auto struct record_list params = {0};
    /* The last value of a name comes first, where a lookup finds it. */
    for (size_t i = given->count; i--;) {
        struct str value = str_of(given->items[i]), name;
        str_split(&value, '=', &name);
        buf_clear(&packed);
        if (!name.n || !value.n || yaml_parse(value.p, value.n, &packed, NULL))
            return error_set(err, E_INVALID, "--param %s: write NAME=VALUE, as in measurePods=500",
                             given->items[i]);
        record_list_add_pair(&params, name, FIELD_VALUE(NULL, &packed));
    }
    buf_clear(&packed);
    record_write(&packed, RECORD(FIELD_PAIRS(&params)));
    *out = settings_keep(arena, &packed);
    return 0;
}

/* A pattern that is the complete name of a workload selects only that one. */
static int matches_pattern(const struct workload *all, const struct workload *w,
                           const char *pattern, bool *out, struct error *err)
{
    for (; all; all = all->next) {
        if (strcmp(all->name, pattern) != 0) continue;
        *out = strcmp(w->name, pattern) == 0;
        return 0;
    }
    int rc = workload_name_matches(w->name, pattern, out, err);
    return rc ? error_wrap(err, rc, "--name") : 0;
}

static const char *label_filter(const struct suite_selection *selection, const struct workload *all)
{
    if (selection->labels || selection->names.count) return selection->labels;
    for (; all; all = all->next)
        if (workload_has_labels(all, selection->default_labels)) return selection->default_labels;
    return NULL;
}

/* scheduler_perf names a topic after the directory of its file, unless the Go test says otherwise. */
static const char *default_topic(struct arena *arena, const char *path)
{
    mem_auto char *full = realpath(path, NULL);
    char *slash = full ? strrchr(full, '/') : NULL;
    if (slash) *slash = '\0';
    slash = slash ? strrchr(full, '/') : NULL;
    return slash ? arena_text(arena, str_of(slash + 1)) : "";
}

static int select_from(struct suite *s, size_t *cap, const struct suite_selection *selection,
                       const char *path, struct plan_options options, struct error *err)
{
    struct workload *all = NULL;
    int rc = read_workloads(s->arena, path, &all, err);
    if (rc || !all) return rc;
    const char *labels = label_filter(selection, all);
    if (!options.topic) options.topic = default_topic(s->arena, all->path);
    for (const struct workload *w = all; w; w = w->next) {
        bool named = !selection->names.count;
        for (size_t i = 0; !named && i < selection->names.count; i++)
            if ((rc = matches_pattern(all, w, selection->names.items[i], &named, err))) return rc;
        if (!named || !workload_has_labels(w, labels)) continue;
        mem_grow(s->entries, s->count, *cap, 16);
        struct suite_entry *e = &s->entries[s->count++];
        *e = (struct suite_entry){.workload = w};
        e->err.code = workload_load(s->arena, w, &options, &e->loaded, &e->err);
    }
    return 0;
}

int suite_select(struct suite *s, const struct suite_selection *selection, struct error *err)
{
    struct plan_options options = {.topic = selection->topic};
    const char *shipped = NULL;
    size_t cap = 0;
    s->arena = arena_new();
    int rc = parse_params(s->arena, &selection->params, &options.params, err);
    if (!rc && !selection->files.count) rc = find_shipped_workloads(s->arena, &shipped, err);
    if (shipped) rc = select_from(s, &cap, selection, shipped, options, err);
    for (size_t i = 0; !rc && i < selection->files.count; i++)
        rc = select_from(s, &cap, selection, selection->files.items[i], options, err);
    if (rc || s->count) return rc;
    return error_set(err, E_NOTFOUND,
                     "no workload matches --name and --labels; 'logship bench run --list' without "
                     "these options shows all");
}
