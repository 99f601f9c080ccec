#include "api/server/coverage.h"

#include "actors/objects/world/world.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/printable.h"
#include "proto/log/recording.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <fnmatch.h>
#include <stdlib.h>

/* The sentences become HTTP headers, so they name only a few things. The JSON form is complete. */
enum { COVERAGE_NAMES = 3, COVERAGE_REASON_BYTES = 300 };

static int coverage_compare_gaps(const void *a, const void *b)
{
    const struct coverage_gap *one = a, *other = b;
    if (one->to_ms != other->to_ms) return one->to_ms < other->to_ms ? -1 : 1;
    return (one->from_ms > other->from_ms) - (one->from_ms < other->from_ms);
}

struct coverage *coverage_read(struct world *w)
{
    struct coverage *c = mem_new(struct coverage);
    const struct kind *sources = kind_by_key(STR(RECORDING_SOURCES)),
                      *gaps = kind_by_key(STR(RECORDING_GAPS));
    if (!sources || !gaps) return c;
    struct actor *source = world_first(w, sources, NULL);
    c->source = source ? doc_ref(source->object->body) : NULL;
    c->gaps = mem_alloc((world_count(w, gaps) + 1) * sizeof *c->gaps);
    for (struct actor *a = world_first(w, gaps, NULL); a; a = world_next(a, NULL)) {
        struct doc *body = doc_ref(a->object->body);
        c->gaps[c->count++] =
            (struct coverage_gap){.from_ms = mp_i64(doc_path(body, "fromMs"), 0),
                                  .to_ms = mp_i64(doc_path(body, "toMs"), INT64_MAX),
                                  .body = body};
    }
    qsort(c->gaps, c->count, sizeof *c->gaps, coverage_compare_gaps);
    return c;
}

void coverage_free(struct coverage *c)
{
    if (!c) return;
    for (size_t i = 0; i < c->count; i++) doc_unref(c->gaps[i].body);
    doc_unref(c->source);
    mem_free(c->gaps);
    mem_free(c);
}

/* --- what a scope lacks --- */

/* An empty list stands for everything. */
static bool coverage_list_has(struct mp list, struct str name)
{
    mp_each(it, list)
        if (str_eq(mp_str(it.value), name)) return true;
    return !list.count;
}

static bool coverage_needs_kind(const struct coverage_scope *s, struct str key)
{
    if (s->kind) return str_is(key, s->kind->key);
    return !s->needs_kind || s->needs_kind(key);
}

/* Returns the next older gap in the scope, or NULL. *left starts as the number of gaps. */
static const struct coverage_gap *coverage_next_gap(const struct coverage *c,
                                                    const struct coverage_scope *s, size_t *left)
{
    while (*left && c->gaps[*left - 1].to_ms >= s->from_ms) {
        const struct coverage_gap *g = &c->gaps[--*left];
        struct mp kinds = doc_path(g->body, "resources");
        if (g->from_ms > s->to_ms) continue;
        if (!kinds.count) return g;
        mp_each(it, kinds)
            if (coverage_needs_kind(s, mp_str(it.value))) return g;
    }
    return NULL;
}

bool coverage_has_gap(const struct coverage *c, const struct kind *kind, int64_t from_ms,
                      int64_t to_ms)
{
    const struct coverage_scope s = {.from_ms = from_ms, .to_ms = to_ms, .kind = kind};
    return c && coverage_next_gap(c, &s, &(size_t){c->count});
}

int64_t coverage_start_ms(const struct coverage *c)
{
    return c ? mp_i64(doc_path(c->source, "startedMs"), 0) : 0;
}

int64_t coverage_listed_ms(const struct coverage *c)
{
    return mp_i64(doc_path(c->source, "listedMs"), 0);
}

static struct mp coverage_missing_kinds(const struct coverage *c, const struct coverage_scope *s,
                                        struct record_list *out)
{
    mp_each(it, doc_path(c->source, "unrecorded"))
        if (coverage_needs_kind(s, mp_str(mp_get(it.value, "resource"))))
            record_list_add(out, FIELD_VALUE(NULL, it.value));
    return record_list_end(out);
}

static bool coverage_lacks_namespaces(const struct coverage *c, const struct coverage_scope *s)
{
    if (s->kind && !s->kind->custom && !s->kind->namespaced) return false;
    return !coverage_list_has(doc_path(c->source, "namespaces"), s->ns);
}

static bool coverage_pattern_matches(struct mp pattern, struct str name)
{
    if (!pattern.type || !name.n) return true;
    mem_auto char *one = mem_printf("%.*s", STR_ARGS(mp_str(pattern))),
                  *other = mem_printf("%.*s", STR_ARGS(name));
    return fnmatch(one, other, 0) == 0;
}

/* Returns the options that may have excluded objects of the scope. */
static struct mp coverage_exclusions(struct mp source, const struct coverage_scope *s,
                                     struct record_list *out)
{
    bool is_cluster_scoped = s->kind && !s->kind->custom && !s->kind->namespaced;
    if (s->kind == kind_namespace || s->kind == kind_crd) source = (struct mp){0};
    mp_each(it, mp_get(source, "exclusions")) {
        struct mp ns = mp_get(it.value, "namespace"), resource = mp_get(it.value, "resource");
        if (s->from_ms <= mp_i64(mp_get(it.value, "toMs"), INT64_MAX) &&
            !(ns.type && is_cluster_scoped) && coverage_pattern_matches(ns, s->ns) &&
            coverage_pattern_matches(mp_get(it.value, "name"), s->name) &&
            (!resource.type || coverage_needs_kind(s, mp_str(resource))))
            record_list_add(out, FIELD_TEXT(NULL, mp_get(it.value, "option")));
    }
    return record_list_end(out);
}

bool coverage_may_exclude(struct mp source, const struct coverage_scope *s)
{
    record_list_auto struct record_list list = {0};
    return coverage_exclusions(source, s, &list).count;
}

bool coverage_is_audited(const struct coverage *c, int64_t time_ms)
{
    return c && time_ms > mp_i64(doc_path(c->source, "auditLog.fromMs"), INT64_MAX) &&
           time_ms <= mp_i64(doc_path(c->source, "auditLog.toMs"), 0);
}

/* --- sentences --- */

static void coverage_put_time(const char *before, int64_t time_ms, struct buf *out)
{
    char text[TIME_TEXT];
    time_format_s(time_ms / 1000, text);
    buf_printf(out, "%s%s", before, text);
}

static void coverage_put_names(struct mp list, struct buf *out)
{
    unsigned count = 0;
    for (struct mp_iter it = mp_items(list); count < COVERAGE_NAMES && mp_iter_next(&it);) {
        if (count++) buf_puts(out, ", ");
        printable_put(mp_str(it.value.type == MP_MAP ? mp_get(it.value, "resource") : it.value),
                      out);
    }
    if (list.count > count) buf_printf(out, " and %u more", list.count - count);
}

static void coverage_end_line(struct mp reason, struct buf *out)
{
    struct str text = mp_str(reason);
    if (text.n > COVERAGE_REASON_BYTES) text.n = COVERAGE_REASON_BYTES;
    if (text.n) buf_puts(out, ": ");
    printable_put(text, out);
    buf_putc(out, '\n');
}

/* Appends one sentence for all gaps that agree in these two respects. A common sentence would let a harmless gap
 * hide a serious one. */
static void coverage_put_gaps(const struct coverage *c, const struct coverage_scope *s,
                              bool is_open, bool of_all_kinds, struct buf *out)
{
    record_list_auto struct record_list names = {0};
    struct map named = {0};
    struct coverage_gap all = {0};
    struct mp reason = {0};
    size_t left = c->count, count = 0;
    for (const struct coverage_gap *g; (g = coverage_next_gap(c, s, &left));) {
        struct mp kinds = doc_path(g->body, "resources"), own = doc_path(g->body, "reason");
        if (is_open != (g->to_ms == INT64_MAX) || of_all_kinds != (kinds.count == 0)) continue;
        reason = !count || str_eq(mp_str(reason), mp_str(own)) ? own : (struct mp){0};
        if (!count++) all = *g;
        if (g->from_ms < all.from_ms) all.from_ms = g->from_ms;
        mp_each(it, kinds)
            if (coverage_needs_kind(s, mp_str(it.value)) &&
                !map_put(&named, it.value.raw.p, it.value.raw.n, out))
                record_list_add(&names, FIELD_VALUE(NULL, it.value));
    }
    map_free(&named);
    if (!count) return;
    bool is_one = count == 1 || is_open;
    if (is_one)
        buf_puts(out, COVERAGE_WARNING "has a gap");
    else
        buf_printf(out, COVERAGE_WARNING "has %zu gaps", count);
    if (!of_all_kinds) buf_puts(out, " for ");
    coverage_put_names(record_list_end(&names), out);
    coverage_put_time(is_one ? " from " : " between ", all.from_ms, out);
    if (is_open)
        buf_puts(out, " until now");
    else
        coverage_put_time(is_one ? " to " : " and ", all.to_ms + 999, out);
    coverage_end_line(reason, out);
}

static void coverage_put_unlogged(const struct coverage_scope *s, const char *words,
                                  struct mp kinds, struct buf *out)
{
    record_list_auto struct record_list needed = {0};
    mp_each(it, kinds)
        if (coverage_needs_kind(s, mp_str(it.value)))
            record_list_add(&needed, FIELD_VALUE(NULL, it.value));
    if (!needed.count) return;
    buf_puts(out, words);
    coverage_put_names(record_list_end(&needed), out);
}

static void coverage_put_start(const struct coverage *c, const struct coverage_scope *s,
                               struct buf *out)
{
    struct mp log = doc_path(c->source, "auditLog");
    int64_t from_ms = mp_i64(mp_get(log, "fromMs"), 0), to_ms = mp_i64(mp_get(log, "toMs"), 0),
            status_ms = mp_i64(mp_get(log, "statusFromMs"), 0);
    coverage_put_time(COVERAGE_WARNING "began at ", coverage_listed_ms(c), out);
    if (!from_ms || s->to_ms < from_ms || s->from_ms > to_ms) {
        buf_puts(out, ", so earlier history is missing or reconstructed\n");
        return;
    }
    coverage_put_time(", after an audit log from ", from_ms, out);
    coverage_put_time(" to ", to_ms, out);
    coverage_put_unlogged(s, ", without some content of ", mp_get(log, "withoutContent"), out);
    coverage_put_unlogged(s, ", without some changes to ", mp_get(log, "missing"), out);
    if (status_ms && s->from_ms < status_ms)
        coverage_put_time(", without statuses before ", status_ms, out);
    buf_putc(out, '\n');
}

static void coverage_put_exclusions(const struct coverage *c, const struct coverage_scope *s,
                                    struct buf *out)
{
    record_list_auto struct record_list list = {0};
    struct mp options = coverage_exclusions(doc_root(c->source), s, &list);
    if (!options.count) return;
    buf_puts(out, COVERAGE_WARNING "leaves out some objects");
    if (!c->hides_namespaces) {
        buf_puts(out, ": ");
        coverage_put_names(options, out);
    }
    buf_putc(out, '\n');
}

void coverage_put_lines(const struct coverage *c, const struct coverage_scope *s, struct buf *out)
{
    record_list_auto struct record_list list = {0};
    if (!c) return;
    for (int is_open = 1; is_open >= 0; is_open--) {
        coverage_put_gaps(c, s, is_open, true, out);
        coverage_put_gaps(c, s, is_open, false, out);
    }
    if (!coverage_listed_ms(c)) {
        buf_puts(out, COVERAGE_WARNING "is still reading the cluster's objects\n");
    } else if (s->from_ms < coverage_listed_ms(c)) {
        coverage_put_start(c, s, out);
    }
    struct mp kinds = coverage_missing_kinds(c, s, &list);
    if (kinds.count) {
        buf_puts(out, COVERAGE_WARNING "does not include ");
        coverage_put_names(kinds, out);
        coverage_end_line(kinds.count == 1 ? mp_get(mp_at(kinds, 0), "reason") : (struct mp){0},
                          out);
    }
    if (coverage_lacks_namespaces(c, s)) {
        buf_puts(out, s->ns.n               ? COVERAGE_WARNING "does not include this namespace"
                      : c->hides_namespaces ? COVERAGE_WARNING "includes only some namespaces"
                                            : COVERAGE_WARNING "includes only these namespaces: ");
        if (!s->ns.n && !c->hides_namespaces)
            coverage_put_names(doc_path(c->source, "namespaces"), out);
        buf_putc(out, '\n');
    }
    coverage_put_exclusions(c, s, out);
    /* An earlier run of the recorder may have had an audit log even if the latest had none, and vice versa. */
    if (s->needs_reads)
        buf_puts(
            out,
            mp_bool(doc_path(c->source, "audit"), false) ? COVERAGE_WARNING
                "lacks token requests, programs' shells and reads, and what its audit log omits\n"
                                                         : COVERAGE_WARNING
                "lacks token requests, and has shells and reads only if it was given an audit "
                "log\n");
}

bool coverage_lines_omit(struct str lines)
{
    for (struct str line; lines.n && str_split(&lines, '\n', &line);)
        if (str_starts(line, COVERAGE_WARNING "does not include") ||
            str_starts(line, COVERAGE_WARNING "includes only") ||
            str_starts(line, COVERAGE_WARNING "is still reading"))
            return true;
    return false;
}

void coverage_join(struct str sentence, struct buf *line)
{
    size_t subject =
        line->len && str_starts(sentence, COVERAGE_WARNING) ? strlen(COVERAGE_WARNING) : 0;
    if (line->len) buf_puts(line, subject ? "; it " : "; ");
    buf_append(line, sentence.p + subject, sentence.n - subject);
}

void coverage_put_json(const struct coverage *c, const struct coverage_scope *s, struct buf *out)
{
    buf_auto struct buf lines = BUF_INIT;
    record_list_auto struct record_list warnings = {0}, gaps = {0}, list = {0};
    coverage_put_lines(c, s, &lines);
    if (!c || !lines.len) return;
    for (struct str rest = buf_str(&lines), line; str_split(&rest, '\n', &line);)
        record_list_add(&warnings, OMIT_EMPTY(FIELD_TEXT(NULL, line)));
    size_t left = c->count;
    for (const struct coverage_gap *g; (g = coverage_next_gap(c, s, &left));)
        record_list_add(&gaps,
                        RECORD(FIELD_TIME_MS("from", g->from_ms),
                               FIELD_IF(g->to_ms != INT64_MAX, FIELD_TIME_MS("to", g->to_ms)),
                               FIELD_COPY("resources", doc_root(g->body)),
                               FIELD_COPY("reason", doc_root(g->body))));
    struct mp kinds = coverage_missing_kinds(c, s, &list);
    record_write_json(
        out,
        RECORD(FIELD_LIST("warnings", &warnings), OMIT_EMPTY(FIELD_LIST("gaps", &gaps)),
               FIELD_IF(s->from_ms < coverage_listed_ms(c),
                        FIELD_TIME_MS("before", coverage_listed_ms(c))),
               FIELD_IF(s->from_ms < coverage_listed_ms(c),
                        FIELD_COPY("auditLog", doc_root(c->source))),
               OMIT_EMPTY(FIELD_BOOL("exclusions", coverage_may_exclude(doc_root(c->source), s))),
               FIELD_IF(kinds.count, FIELD_VALUE("resources", kinds)),
               OMIT_EMPTY(FIELD_BOOL(s->ns.n ? "namespace" : "otherNamespaces",
                                     coverage_lacks_namespaces(c, s)))));
}
