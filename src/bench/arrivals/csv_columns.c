#include "bench/arrivals/csv_columns.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/arrivals/csv_values.h"

#include <ctype.h>
#include <math.h>

enum {
    HEADER_WITHIN_ROWS = 20,
    HEADER_KEY_MAX = 64,
    SHOWN_MAX = 60,
    CSV_BOTH = CSV_PODS | CSV_NODES
};

/* Headers are compared in lower case, and only by their letters and digits. */
static const struct csv_meaning {
    const char *name;
    enum csv_field field;
    unsigned subjects;
    double unit;
    const char *spellings; /* Each is surrounded by spaces. */
    /* Vague spellings, which count only if no other column provides the field. */
    const char *fallbacks;
} csv_meanings[] = {
    {.name = "name",
     .field = CSV_NAME,
     .subjects = CSV_PODS,
     .spellings = " name ",
     .fallbacks = " pod podname job jobname jobid task taskname taskid id "},
    {.name = "name",
     .field = CSV_NAME,
     .subjects = CSV_NODES,
     .spellings = " name ",
     .fallbacks = " node nodename sn host hostname machine machineid id "},
    {.name = "cpu",
     .field = CSV_CPU,
     .subjects = CSV_BOTH,
     .spellings = " cpu cpus cores cpucores vcpu vcpus numcpu numcpus ncpus "},
    {.name = "cpu_milli",
     .field = CSV_CPU,
     .subjects = CSV_BOTH,
     .unit = 1e-3,
     .spellings = " cpumilli cpum millicpu millicores cpumillicores "},
    {.name = "memory", .field = CSV_MEMORY, .subjects = CSV_BOTH, .spellings = " memory mem ram "},
    {.name = "memory_bytes",
     .field = CSV_MEMORY,
     .subjects = CSV_BOTH,
     .unit = 1,
     .spellings = " memorybytes membytes "},
    {.name = "memory_mib",
     .field = CSV_MEMORY,
     .subjects = CSV_BOTH,
     .unit = 1 << 20,
     .spellings = " memorymib memorymi memmib memmi rammib "},
    {.name = "memory_gib",
     .field = CSV_MEMORY,
     .subjects = CSV_BOTH,
     .unit = 1 << 30,
     .spellings = " memorygib memorygi memgib memgi ramgib "},
    {.name = "memory_mb",
     .field = CSV_MEMORY,
     .subjects = CSV_BOTH,
     .unit = 1e6,
     .spellings = " memorymb memmb rammb "},
    {.name = "memory_gb",
     .field = CSV_MEMORY,
     .subjects = CSV_BOTH,
     .unit = 1e9,
     .spellings = " memorygb memgb ramgb "},
    {.name = "gpu",
     .field = CSV_GPU,
     .subjects = CSV_BOTH,
     .spellings = " gpu gpus numgpu numgpus gpucount gpunum ngpus nvidiacomgpu "},
    {.name = "gpu_milli",
     .field = CSV_GPU_SHARE,
     .subjects = CSV_PODS,
     .unit = 1e-3,
     .spellings = " gpumilli "},
    {.name = "gpu_model",
     .field = CSV_GPU_MODEL,
     .subjects = CSV_PODS,
     .spellings = " gpumodel gpuspec gputype "},
    {.name = "gpu_model",
     .field = CSV_GPU_MODEL,
     .subjects = CSV_NODES,
     .spellings = " gpumodel gpuspec gputype ",
     .fallbacks = " model "},
    {.name = "created",
     .field = CSV_CREATED,
     .subjects = CSV_PODS,
     .spellings =
         " created createdat createtime creationtime creationtimestamp arrival arrivaltime "
         "submit submitted submittedat submittime ",
     .fallbacks = " start started startedat starttime time timestamp "},
    {.name = "scheduled",
     .field = CSV_SCHEDULED,
     .subjects = CSV_PODS,
     .spellings = " scheduled scheduledat scheduledtime "},
    {.name = "deleted",
     .field = CSV_DELETED,
     .subjects = CSV_PODS,
     .spellings = " deleted deletedat deletetime deletiontime deletiontimestamp departure ",
     .fallbacks = " end ended endedat endtime finish finished finishedat finishtime "},
    {.name = "duration",
     .field = CSV_DURATION,
     .subjects = CSV_PODS,
     .spellings = " duration runtime lifetime "},
    {.name = "duration_s",
     .field = CSV_DURATION,
     .subjects = CSV_PODS,
     .unit = 1,
     .spellings = " durations durationsec durationseconds "},
    {.name = "priority", .field = CSV_PRIORITY, .subjects = CSV_PODS, .spellings = " priority "},
    {.name = "priority_class", .field = CSV_PRIORITY_CLASS, .subjects = CSV_PODS},
    {.name = "namespace", .field = CSV_NAMESPACE, .subjects = CSV_PODS, .spellings = " namespace "},
    {.name = "count", .field = CSV_COUNT, .subjects = CSV_PODS},
    {.name = "pods", .field = CSV_MAX_PODS, .subjects = CSV_NODES, .spellings = " pods maxpods "},
    {.name = "count", .field = CSV_COUNT, .subjects = CSV_NODES, .spellings = " count "},
};

/* Built-in --column mappings for public traces. A row applies to a file that has all the columns that it names. */
enum { PUBLISHED_MAPPINGS_MAX = 3 };
static const struct csv_published {
    const char *title;
    enum csv_subject subject;
    const char *mappings[PUBLISHED_MAPPINGS_MAX];
} csv_published[] = {
    {.title = "Alibaba's trace of 2025",
     .subject = CSV_PODS,
     .mappings = {"name=instance_sn", "namespace=app_name", "memory_gib=memory_request"}},
    {.title = "Alibaba's spot GPU trace of 2026",
     .subject = CSV_PODS,
     .mappings = {"namespace=organization", "count=worker_num", "priority_class=job_type"}},
    {.title = "Alibaba's spot GPU trace of 2026",
     .subject = CSV_NODES,
     .mappings = {"name=node_name", "cpu=cpu_num", "gpu=gpu_capacity_num"}},
};

/* Fields without a parser are text. */
static csv_parser *const csv_parsers[CSV_FIELDS] = {
    [CSV_CPU] = csv_parse_amount,        [CSV_MEMORY] = csv_parse_bytes,
    [CSV_GPU] = csv_parse_amount,        [CSV_GPU_SHARE] = csv_parse_amount,
    [CSV_CREATED] = csv_parse_time,      [CSV_SCHEDULED] = csv_parse_time,
    [CSV_DELETED] = csv_parse_time,      [CSV_DURATION] = csv_parse_duration,
    [CSV_PRIORITY] = csv_parse_priority, [CSV_MAX_PODS] = csv_parse_whole,
    [CSV_COUNT] = csv_parse_whole,       [CSV_PRIORITY_CLASS] = csv_parse_priority_class};

/* Writes the form in which a header is compared with the spellings, such as " cpumilli " for "CPU requests (milli)".
 * A percent sign stays, so that a utilization is not mistaken for an amount. */
static void header_key(struct str header, char out[HEADER_KEY_MAX])
{
    static const char *const fillers[] = {"requested", "requests", "request", "allocatable",
                                          "capacity"};
    size_t n = 0;
    out[n++] = ' ';
    for (size_t i = 0; i < header.n && n < HEADER_KEY_MAX - 2; i++)
        if (isalnum((unsigned char)header.p[i]) || header.p[i] == '%')
            out[n++] = (char)tolower((unsigned char)header.p[i]);
    out[n++] = ' ';
    out[n] = 0;
    for (size_t i = 0; i < COUNT_OF(fillers); i++) {
        char *at = strstr(out, fillers[i]);
        if (at) memmove(at, at + strlen(fillers[i]), strlen(at + strlen(fillers[i])) + 1);
    }
}

static struct str csv_shown(struct str text)
{
    return (struct str){text.p, text.n < SHOWN_MAX ? text.n : SHOWN_MAX};
}

/* The state of matching one row against the meanings. */
struct header_match {
    struct csv_sheet *table;
    enum csv_subject subject;
    bool decided[CSV_FIELDS];
    size_t matches;
};

static bool column_is_used(const struct csv_sheet *t, size_t column)
{
    for (size_t f = 0; f < CSV_FIELDS; f++)
        if (t->fields[f].meaning && t->fields[f].column == column) return true;
    return false;
}

static void header_assign(struct header_match *m, const struct csv_meaning *meaning, size_t column)
{
    m->table->fields[meaning->field].meaning = meaning;
    m->table->fields[meaning->field].column = column;
    m->matches++;
}

static const struct csv_meaning *meaning_named(struct str name, enum csv_subject subject)
{
    for (size_t i = 0; i < COUNT_OF(csv_meanings); i++)
        if (csv_meanings[i].subjects & subject && str_is(name, csv_meanings[i].name))
            return &csv_meanings[i];
    return NULL;
}

static const char *mapping_option(enum csv_subject subject)
{
    return subject == CSV_PODS ? "--column" : "--node-column";
}

static int mappings_check(const struct option_list *mappings, enum csv_subject subject,
                          struct error *err)
{
    for (size_t i = 0; i < mappings->count; i++) {
        struct str header = str_of(mappings->items[i]), name;
        if (str_split(&header, '=', &name) && header.p && meaning_named(name, subject)) continue;
        buf_auto struct buf names = BUF_INIT;
        for (size_t k = 0; k < COUNT_OF(csv_meanings); k++)
            if (csv_meanings[k].subjects & subject) buf_printf(&names, " %s", csv_meanings[k].name);
        return error_set(err, E_INVALID,
                         "%s %.60s: write MEANING=HEADER, with one of these meanings:%s",
                         mapping_option(subject), mappings->items[i], names.data);
    }
    return 0;
}

/* Returns the index of the field with this text, or row->count. */
static size_t row_find(const struct csv *row, struct str header)
{
    size_t i = 0;
    while (i < row->count &&
           (row->fields[i].n != header.n || strncasecmp(row->fields[i].p, header.p, header.n) != 0))
        i++;
    return i;
}

static int header_apply_mapping(struct header_match *m, const char *mapping, struct error *err)
{
    const struct csv *row = &m->table->csv;
    struct str header = str_of(mapping), name;
    str_split(&header, '=', &name);
    const struct csv_meaning *meaning = meaning_named(name, m->subject);
    m->decided[meaning->field] = true;
    if (!header.n) return 0;
    const size_t column = row_find(row, header);
    if (column < row->count) {
        header_assign(m, meaning, column);
        return 0;
    }
    return error_set(err, E_INVALID, "line %zu has no column '%.*s', which %s %.*s= names",
                     row->line, STR_ARGS(csv_shown(header)), mapping_option(m->subject),
                     STR_ARGS(name));
}

static const struct csv_published *row_published(const struct csv *row, enum csv_subject subject)
{
    for (const struct csv_published *p = csv_published; p < csv_published + COUNT_OF(csv_published);
         p++) {
        bool matches = p->subject == subject;
        for (size_t i = 0; matches && i < PUBLISHED_MAPPINGS_MAX; i++)
            matches = row_find(row, str_of(strchr(p->mappings[i], '=') + 1)) < row->count;
        if (matches) return p;
    }
    return NULL;
}

/* The user's own mappings take precedence. */
static void header_apply_published(struct header_match *m)
{
    const struct csv_published *p = row_published(&m->table->csv, m->subject);
    for (size_t i = 0; p && i < PUBLISHED_MAPPINGS_MAX; i++) {
        const struct str name = {p->mappings[i], strcspn(p->mappings[i], "=")};
        if (!m->decided[meaning_named(name, m->subject)->field])
            header_apply_mapping(m, p->mappings[i], NULL);
    }
}

static int header_apply_spellings(struct header_match *m, bool fallbacks, struct error *err)
{
    const struct csv_sheet *t = m->table;
    int rc = 0;
    for (size_t i = 0; i < t->csv.count; i++) {
        char key[HEADER_KEY_MAX];
        header_key(t->csv.fields[i], key);
        for (const struct csv_meaning *c = csv_meanings; c < csv_meanings + COUNT_OF(csv_meanings);
             c++) {
            const char *list = fallbacks ? c->fallbacks : c->spellings;
            if (!(c->subjects & m->subject) || m->decided[c->field] || !list ||
                !strstr(list, key) || column_is_used(t, i))
                continue;
            if (!t->fields[c->field].meaning)
                header_assign(m, c, i);
            else if (c->field !=
                     CSV_NAME) /* Names appear only in messages, so any of them will do. */
                rc = error_set(
                    err, E_INVALID,
                    "line %zu: the columns '%.*s' and '%.*s' mean the same; choose one "
                    "with %s %s=HEADER",
                    t->csv.line, STR_ARGS(csv_shown(t->csv.fields[t->fields[c->field].column])),
                    STR_ARGS(csv_shown(t->csv.fields[i])), mapping_option(m->subject), c->name);
        }
    }
    for (size_t f = 0; f < CSV_FIELDS; f++) m->decided[f] |= t->fields[f].meaning != NULL;
    return rc;
}

/* Treats the current record as the header, and stores the number of columns that have a meaning in *matches. */
static int header_try(struct csv_sheet *t, enum csv_subject subject,
                      const struct option_list *mappings, size_t *matches, struct error *err)
{
    struct header_match m = {.table = t, .subject = subject};
    int rc = 0;
    memset(t->fields, 0, sizeof t->fields);
    for (size_t i = 0; i < mappings->count; i++)
        if (header_apply_mapping(&m, mappings->items[i], err)) rc = E_INVALID;
    header_apply_published(&m);
    if (header_apply_spellings(&m, false, err)) rc = E_INVALID;
    if (header_apply_spellings(&m, true, err)) rc = E_INVALID;
    *matches = m.matches;
    return rc;
}

/* Positions the reader on the header. Exports often have a title above it, so the header is the early record in which
 * the most columns have a meaning, under any of the usual delimiters. */
static void header_find(struct csv_sheet *t, struct str text, enum csv_subject subject,
                        const struct option_list *mappings)
{
    struct csv best = {.rest = text, .delimiter = ','};
    size_t most = 0, matches;
    for (const char *delimiter = ",;\t|"; *delimiter; delimiter++) {
        t->csv = (struct csv){.rest = text, .delimiter = *delimiter};
        for (int row = 0; row < HEADER_WITHIN_ROWS && t->csv.rest.n; row++) {
            struct csv before = {
                .rest = t->csv.rest, .delimiter = *delimiter, .lines_read = t->csv.lines_read};
            if (csv_next(&t->csv, NULL)) continue;
            header_try(t, subject, mappings, &matches, NULL);
            if (matches > most) most = matches, best = before;
        }
        csv_free(&t->csv);
    }
    t->csv = best;
}

static void header_note_unused(const struct csv_sheet *t, struct buf *notes)
{
    bool any = false;
    for (size_t i = 0; i < t->header_count; i++) {
        if (column_is_used(t, i) || !t->headers[i].n) continue;
        buf_puts(notes, any ? ", " : "columns that are not used: ");
        printable_put(t->headers[i], notes);
        any = true;
    }
    if (any) buf_putc(notes, '\n');
}

int csv_sheet_open(struct csv_sheet *t, struct str text, enum csv_subject subject,
                   const struct csv_options *options, struct buf *notes, struct error *err)
{
    size_t matches;
    *t = (struct csv_sheet){.time_unit_s = options->time_unit_s};
    if (text.n && memchr(text.p, 0, text.n))
        return error_set(err, E_INVALID,
                         "this is not a text file; unpack it, or save it as CSV in UTF-8");
    int rc = mappings_check(&options->columns, subject, err);
    if (rc) return rc;
    header_find(t, text, subject, &options->columns);
    bool has_title = t->csv.lines_read > 0;
    rc = csv_next(&t->csv, err);
    if (rc == E_NOTFOUND) return error_set(err, E_INVALID, "the file is empty");
    if (!rc) rc = header_try(t, subject, &options->columns, &matches, err);
    if (rc) return rc;
    if (!t->fields[CSV_CPU].meaning && !t->fields[CSV_MEMORY].meaning &&
        !t->fields[CSV_GPU].meaning)
        return error_set(err, E_INVALID,
                         "line %zu: no column is called cpu, memory or gpu; add a header line, or "
                         "name a column with %s cpu=HEADER",
                         t->csv.line, mapping_option(subject));
    t->header_count = t->csv.count;
    t->headers = mem_copy(t->csv.fields, t->csv.count * sizeof *t->headers);
    if (t->fields[CSV_DELETED].meaning) t->fields[CSV_DURATION].meaning = NULL;
    if (has_title)
        buf_printf(notes, "the lines above the header on line %zu are skipped\n", t->csv.line);
    const struct csv_published *published = row_published(&t->csv, subject);
    if (published) buf_printf(notes, "the columns are read as those of %s\n", published->title);
    header_note_unused(t, notes);
    return 0;
}

int csv_sheet_refuse(const struct csv_sheet *t, enum csv_field field, const char *problem,
                     struct error *err)
{
    size_t column = t->fields[field].column;
    return error_set(err, E_INVALID, "line %zu, column %zu (%.*s): '%.*s' %s", t->csv.line,
                     column + 1, STR_ARGS(csv_shown(t->headers[column])),
                     STR_ARGS(csv_shown(t->texts[field])), problem);
}

/* Empty fields at the end of a row or of the header do not count, because spreadsheets add them. */
static int row_check_length(const struct csv_sheet *t, struct error *err)
{
    size_t count = t->csv.count, named = t->header_count;
    while (count > t->header_count && !t->csv.fields[count - 1].n) count--;
    while (named && !t->headers[named - 1].n) named--;
    if (count >= named && count <= t->header_count) return 0;
    return error_set(err, E_INVALID, "line %zu has %zu fields, but the header has %zu; %s",
                     t->csv.line, count, named,
                     count < named ? "add the missing ones, which may be empty, or remove the line"
                                   : "put a field that contains the delimiter in quotes");
}

int csv_sheet_next(struct csv_sheet *t, struct error *err)
{
    int rc;
    do rc = csv_next(&t->csv, err);
    while (!rc && t->csv.count < t->header_count && str_starts(t->csv.fields[0], "#"));
    if (!rc) rc = row_check_length(t, err);
    for (enum csv_field f = 0; !rc && f < CSV_FIELDS; f++) {
        const struct csv_meaning *meaning = t->fields[f].meaning;
        t->texts[f] = STR("");
        t->numbers[f] = NAN;
        if (!meaning || csv_is_missing(t->csv.fields[t->fields[f].column])) continue;
        t->texts[f] = t->csv.fields[t->fields[f].column];
        bool is_time = csv_parsers[f] == csv_parse_time || f == CSV_DURATION;
        struct csv_cell cell = {t->texts[f], t->csv.delimiter,
                                is_time && !meaning->unit ? t->time_unit_s : meaning->unit};
        const char *problem = csv_parsers[f] ? csv_parsers[f](cell, &t->numbers[f]) : NULL;
        if (problem) rc = csv_sheet_refuse(t, f, problem, err);
    }
    return rc;
}

void csv_sheet_free(struct csv_sheet *t)
{
    csv_free(&t->csv);
    mem_free(t->headers);
}
