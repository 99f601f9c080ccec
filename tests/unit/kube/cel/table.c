/* Checks CEL against a table of cases: cel_table [-v] TABLE [DIFFERENCES]
 *
 * Fails on every case with another answer that is not in DIFFERENCES: lines of an expression, a tab and
 * the reason, where "GROUP *" stands for a whole group. A listed case that passes fails, too, so that the
 * list stays true. -v prints the listed ones. */
#include "table.h"

#include "base/map.h"
#include "base/mem.h"

#include <stdio.h>
#include <stdlib.h>

enum { EXPRESSION_SCHEMA = 4, EXPRESSION_SPECIFICATION = 7, DETAIL_SCHEMA = 6, USE = 3 };

struct table {
    struct map differences; /* expressions, or groups, to reasons */
    bool verbose, is_specification;
    unsigned passed, failed, listed;
    struct str before[TABLE_COLUMNS]; /* what "=" repeats */
};

static struct str read_file(const char *path)
{
    struct buf text = BUF_INIT;
    FILE *f = fopen(path, "re");
    size_t n;
    if (!f) {
        perror(path);
        exit(2);
    }
    while ((n = fread(buf_reserve(&text, 1 << 16), 1, 1 << 16, f))) text.len += n;
    (void)fclose(f);
    return (struct str){text.data, text.len};
}

static struct str unescape(struct arena *memory, struct str s)
{
    static const char letters[] = "\\tnr0", values[] = "\\\t\n\r\0";
    char *text = arena_text(memory, s), *end = text;
    for (size_t i = 0; i < s.n; i++) {
        const char *letter = s.p[i] == '\\' && i + 1 < s.n ? strchr(letters, s.p[i + 1]) : NULL;
        *end++ = letter ? values[letter - letters] : s.p[i];
        i += letter != NULL;
    }
    return (struct str){text, (size_t)(end - text)};
}

static void read_differences(struct table *t, struct str text)
{
    struct str line, expression;
    while (str_split(&text, '\n', &line)) {
        if (!line.n || line.p[0] == '#' || !str_split(&line, '\t', &expression)) continue;
        map_put(&t->differences, expression.p, expression.n, (void *)(uintptr_t)line.p);
    }
}

static const char *reason_for(const struct table *t, const struct table_case *c, struct str written)
{
    struct str group = c->columns[t->is_specification];
    char all[100];
    const char *reason = map_get(&t->differences, written.p, written.n);
    int n = snprintf(all, sizeof all, "%.*s *", (int)group.n, group.p);
    return reason ? reason : map_get(&t->differences, all, (size_t)n);
}

static void check_line(struct table *t, struct str line)
{
    struct table_case c = {.memory = arena_new()};
    struct buf wrong buf_auto = BUF_INIT;
    unsigned at = t->is_specification ? EXPRESSION_SPECIFICATION : EXPRESSION_SCHEMA;
    for (unsigned i = 0; i < TABLE_COLUMNS && str_split(&line, '\t', &c.columns[i]); i++) {
        if (str_is(c.columns[i], "=")) c.columns[i] = t->before[i];
        t->before[i] = c.columns[i];
    }
    struct str written = c.columns[at];
    c.columns[at] = unescape(c.memory, written);
    if (t->is_specification) {
        if (!str_is(c.columns[USE], "no")) table_check_specification(&c, &wrong);
    } else {
        c.columns[DETAIL_SCHEMA] = unescape(c.memory, c.columns[DETAIL_SCHEMA]);
        table_check_schema(&c, &wrong);
    }
    if (!t->is_specification || !str_is(c.columns[USE], "no")) {
        const char *reason = reason_for(t, &c, written);
        bool group = reason && !map_get(&t->differences, written.p, written.n);
        if (!wrong.len && reason && !group)
            buf_puts(&wrong, "passes, although it is listed");
        else if (wrong.len && reason)
            t->listed++;
        else if (!wrong.len)
            t->passed++;
        if (wrong.len && (!reason || strstr(wrong.data, "although"))) t->failed++;
        if (wrong.len && (!reason || strstr(wrong.data, "although") || t->verbose))
            printf("%.*s: %.*s\n    %s\n", (int)c.columns[t->is_specification].n,
                   c.columns[t->is_specification].p, (int)written.n, written.p, wrong.data);
    }
    arena_free(c.memory);
}

int main(int argc, char **argv)
{
    struct table t = {.verbose = argc > 1 && strcmp(argv[1], "-v") == 0};
    char **paths = argv + 1 + t.verbose;
    if (argc - t.verbose < 2) {
        fprintf(stderr, "usage: cel_table [-v] TABLE [DIFFERENCES]\n");
        return 2;
    }
    struct str table = read_file(paths[0]), rest = table, line, listed = {0};
    if (paths[1]) read_differences(&t, listed = read_file(paths[1]));
    while (str_split(&rest, '\n', &line)) {
        if (str_starts(line, "# file")) t.is_specification = true;
        if (line.n && line.p[0] != '#') check_line(&t, line);
    }
    printf("%u passed, %u failed, %u differ for a listed reason\n", t.passed, t.failed, t.listed);
    map_free(&t.differences);
    mem_free((void *)(uintptr_t)table.p);
    mem_free((void *)(uintptr_t)listed.p);
    return t.failed ? 1 : 0;
}
