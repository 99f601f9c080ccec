#include "bench/workload/workload_file.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "bench/workload/workload_fields.h"
#include "proto/codec/yaml.h"
#include "proto/record/record.h"

#include <regex.h>

enum { WORKLOAD_FILE_MAX = 16 << 20, WORKLOAD_NAME_MAX = 250, WORKLOAD_LABELS_BYTES = 4096 };

/* Appends a name, which YAML may have read as a number. */
static bool put_workload_name(struct mp owner, struct buf *out)
{
    struct mp name = workload_field_get(owner, "name");
    if (name.type == MP_INT) buf_put_int(out, name.i);
    buf_printf(out, "%.*s", STR_ARGS(mp_str(name)));
    return name.type == MP_INT ||
           (name.type == MP_STR && name.s.n && name.s.n <= WORKLOAD_NAME_MAX);
}

static int workload_of(struct arena *arena, struct mp test_case, struct mp settings,
                       struct workload *out, struct error *err)
{
    buf_auto struct buf name = BUF_INIT, labels = BUF_INIT;
    bool named = put_workload_name(test_case, &name);
    buf_putc(&name, '/');
    if (!named || !put_workload_name(settings, &name))
        return error_set(err, E_INVALID,
                         "it and each of its workloads need a name of up to %d bytes",
                         WORKLOAD_NAME_MAX);
    struct mp shared = workload_field_get(test_case, "labels"),
              own = workload_field_get(settings, "labels");
    if (shared.raw.n + own.raw.n > WORKLOAD_LABELS_BYTES)
        return error_set(err, E_TOOBIG, "a workload has more than %d bytes of labels",
                         WORKLOAD_LABELS_BYTES);
    record_write(&labels,
                 FIELD_ARRAY(NULL, FIELD_IF(shared.type == MP_ARRAY, FIELD_ITEMS_OF(shared)),
                             FIELD_IF(own.type == MP_ARRAY, FIELD_ITEMS_OF(own))));
    *out = (struct workload){.name = arena_text(arena, buf_str(&name)),
                             .test_case = test_case,
                             .settings = settings,
                             .labels = settings_keep(arena, &labels)};
    return 0;
}

int workload_file_parse(struct arena *arena, const char *path, struct str text,
                        struct workload **out, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    const struct yaml_source source = {.text = text, .size_max = WORKLOAD_FILE_MAX};
    int rc = yaml_parse_source(&source, &packed, err);
    if (rc) return rc;
    struct mp cases = settings_keep(arena, &packed);
    if (cases.type != MP_ARRAY || !cases.count)
        return error_set(
            err, E_INVALID,
            "this is not a workload file, which is a list of test cases that each have "
            "a name, a workloadTemplate and workloads");
    struct workload *first = NULL, **last = &first;
    unsigned number = 1;
    for (struct mp_iter c = mp_items(cases); mp_iter_next(&c); number++) {
        struct mp workloads = workload_field_get(c.value, "workloads");
        if (workloads.type != MP_ARRAY || !workloads.count)
            return error_set(err, E_INVALID, "test case %u has no list of workloads", number);
        for (struct mp_iter w = mp_items(workloads); mp_iter_next(&w); last = &(*last)->next) {
            *last = arena_new_of(arena, struct workload);
            rc = workload_of(arena, c.value, w.value, *last, err);
            if (rc) return error_wrap(err, rc, "test case %u", number);
            (*last)->path = path;
        }
    }
    *out = first;
    return 0;
}

bool workload_has_labels(const struct workload *w, const char *filter)
{
    struct str rest = str_of(filter), label;
    while (rest.n && str_split(&rest, ',', &label)) {
        label = text_trim(label);
        bool excluded = str_starts(label, "-");
        if (excluded || str_starts(label, "+")) label = (struct str){label.p + 1, label.n - 1};
        if (label.n && mp_list_has(w->labels, label) == excluded) return false;
    }
    return true;
}

int workload_name_matches(const char *name, const char *pattern, bool *out, struct error *err)
{
    struct str names = str_of(name), patterns = str_of(pattern), part, wanted;
    bool matches = true;
    while (str_split(&patterns, '/', &wanted)) {
        if (!str_split(&names, '/', &part)) part = STR("");
        mem_auto char *text = mem_strndup(part.p, part.n);
        mem_auto char *expression = mem_strndup(wanted.p, wanted.n);
        regex_t compiled;
        if (regcomp(&compiled, expression, REG_EXTENDED | REG_NOSUB))
            return error_set(err, E_INVALID, "\"%s\" is not a regular expression", expression);
        matches &= regexec(&compiled, text, 0, NULL, 0) == 0;
        regfree(&compiled);
    }
    *out = matches;
    return 0;
}
