#include "bench/measure/comparison.h"

#include "base/files.h"
#include "base/mem.h"
#include "bench/measure/latencies.h"
#include "proto/codec/json.h"
#include "terminal/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* --- one round --- */

enum { MORE_WORDS = 7 };

/* Builds the command line for one round from the user's arguments. It omits the options of the comparison itself and,
 * if the round uses a cluster that is already running, those that configure a new cluster. */
static char **words_of(const struct comparison *c, bool there, bool program, char *report)
{
    static const char *const dropped[] = {"against", "rounds", "output",
                                          "o",       "report", "node-shape"};
    size_t drops = COUNT_OF(dropped) - (there && !program ? 0 : 1);
    char **words = mem_zalloc(((size_t)c->argc + 1 + MORE_WORDS) * sizeof *words);
    size_t n = 0;
    words[n++] = (char *)"logship";
    for (int i = 0; i < c->argc; i++) {
        const char *name = c->argv[i];
        size_t k = 0, length = strcspn(name += strspn(name, "-"), "=");
        while (k < drops &&
               (strlen(dropped[k]) != length || strncmp(dropped[k], name, length) != 0))
            k++;
        if (c->argv[i][0] != '-' || k == drops) words[n++] = c->argv[i];
        /* Also skip the option's value, which is the next argument. */
        else if (!name[length])
            i++;
    }
    words[n++] = (char *)"--output";
    words[n++] = (char *)"json";
    if (report) {
        words[n++] = (char *)"--report";
        words[n++] = report;
    }
    if (there && !c->in_process) {
        words[n++] = (char *)(program ? "--program" : "--kubeconfig");
        words[n++] = (char *)c->other;
    }
    return words;
}

/* Runs one round in a child process, and appends its parsed results to `packed`. */
static int run_child(const struct comparison *c, bool there, char *report, struct buf *packed)
{
    bool program = access(c->other, X_OK) == 0;
    int ends[2], status = -1;
    if (pipe(ends)) return 1;
    mem_auto char **words = words_of(c, there, program, report);
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(ends[1], 1);
        close(ends[0]);
        close(ends[1]);
        execv(there && c->in_process ? c->other : "/proc/self/exe", words);
        _exit(127);
    }
    close(ends[1]);
    buf_auto struct buf text = BUF_INIT;
    char piece[4096];
    for (ssize_t n; (n = read(ends[0], piece, sizeof piece)) > 0;)
        buf_append(&text, piece, (size_t)n);
    close(ends[0]);
    waitpid(pid, &status, 0);
    if (pid < 0 || !WIFEXITED(status) || WEXITSTATUS(status)) return 1;
    return json_parse(text.data ? text.data : "", text.len, packed, NULL);
}

/* Runs one round. With --report, the child writes a temporary report, whose runs are then added to ours. */
static int run_round(const struct comparison *c, bool there, struct buf *packed)
{
    if (!c->report) return run_child(c, there, NULL, packed);
    char path[] = "/tmp/logship-report-XXXXXX";
    struct error err = {0};
    int fd = mkstemp(path);
    if (fd < 0) {
        files_errno(&err, "create", path);
        return cli_fail("bench", &err);
    }
    close(fd);
    int rc = run_child(c, there, path, packed);
    if (!rc && bench_report_merge(c->report, path, there ? c->other : "this build", &err))
        rc = cli_fail("bench", &err);
    unlink(path);
    return rc;
}

/* --- the table --- */

double bench_number(struct mp v)
{
    return v.type == MP_DOUBLE ? v.d : (double)mp_i64(v, 0);
}

struct summary summary_of(const struct mp *results, size_t rounds, struct str name)
{
    mem_auto double *values = mem_alloc(rounds * sizeof *values);
    size_t n = 0;
    for (size_t i = 0; i < rounds; i++) {
        struct mp value = mp_get_str(results[i], name);
        if (value.type != MP_END) values[n++] = bench_number(value);
    }
    if (!n) return (struct summary){.known = false};
    bench_sort(values, n);
    return (struct summary){true, values[n / 2], values[0], values[n - 1]};
}

static void put_summary_json(const struct summary *s, struct buf *out)
{
    if (s->known)
        buf_printf(out, "[%g,%g,%g]", s->min, s->median, s->max);
    else
        buf_puts(out, "null");
}

static void put_summary(const struct summary *s, struct buf *out)
{
    const double values[] = {s->median, s->min, s->max};
    static const char *const before[] = {"", " (", " to "};
    buf_auto struct buf text = BUF_INIT;
    for (int i = 0; i < 3; i++) {
        buf_puts(&text, before[i]);
        buf_printf(&text, values[i] < 1000 ? "%.4g" : "%.0f", values[i]);
    }
    buf_putc(&text, ')');
    buf_printf(out, "  %-30s", s->known ? text.data : "-");
}

void comparison_table(const struct mp *here, const struct mp *there, size_t rounds, bool json,
                      struct buf *out)
{
    if (!json) buf_printf(out, "%-26s  %-30s  %-30s  %s\n", "", "this build", "the other", "ratio");
    buf_puts(out, json ? "{" : "");
    bool first = true;
    for (struct mp_iter it = mp_items(here[0]); mp_iter_next(&it);) {
        if (it.value.type == MP_STR || it.value.type == MP_BOOL || it.value.type == MP_ARRAY ||
            it.value.type == MP_MAP)
            continue;
        struct summary a = summary_of(here, rounds, it.key), b = summary_of(there, rounds, it.key);
        if (json) {
            buf_printf(out, "%s\"%.*s\":{\"here\":", first ? "" : ",", STR_ARGS(it.key));
            put_summary_json(&a, out);
            buf_puts(out, ",\"there\":");
            put_summary_json(&b, out);
            buf_putc(out, '}');
        } else {
            buf_printf(out, "%-26.*s", STR_ARGS(it.key));
            put_summary(&a, out);
            put_summary(&b, out);
            if (b.median > 0) buf_printf(out, "  %.2f", a.median / b.median);
            buf_putc(out, '\n');
        }
        first = false;
    }
    buf_puts(out, json ? "}\n" : "");
}

int bench_compare(const struct comparison *c)
{
    size_t rounds = c->rounds;
    mem_auto struct buf *packed = mem_zalloc(2 * rounds * sizeof *packed);
    mem_auto struct mp *results = mem_zalloc(2 * rounds * sizeof *results);
    buf_auto struct buf text = BUF_INIT;
    int rc = access(c->other, R_OK) ? 1 : 0;
    if (rc) fprintf(stderr, "logship bench: --against %s: there is no such file\n", c->other);
    for (size_t i = 0; !rc && i < 2 * rounds; i++) {
        bool there = i % 2;
        fprintf(stderr, "round %zu of %zu, %s\n", i / 2 + 1, rounds,
                there ? "the other" : "this build");
        rc = run_round(c, there, &packed[i]);
        results[there * rounds + i / 2] = mp_read_buf(&packed[i]);
        if (rc) fprintf(stderr, "logship bench: this round failed; see the messages above\n");
    }
    if (!rc) comparison_table(results, results + rounds, rounds, c->json, &text);
    if (text.len) fwrite(text.data, 1, text.len, stdout);
    for (size_t i = 0; i < 2 * rounds; i++) buf_free(&packed[i]);
    return rc ? 1 : 0;
}
