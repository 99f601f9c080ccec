#include "history/replay/log_source.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "history/replay/replay.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

int master_ids_read(struct master_ids *out, const char *dir, struct error *err)
{
    DIR *d = opendir(dir);
    if (!d)
        return errno == ENOENT || errno == ENOTDIR ? 0 : files_errno(err, "read directory", dir);
    for (const struct dirent *e; (e = readdir(d));) {
        uint64_t id;
        if (e->d_name[0] != 'm' || e->d_name[1] == '0' || !str_to_u64(str_of(e->d_name + 1), &id))
            continue;
        mem_grow(out->ids, out->count, out->cap, 8);
        size_t at = out->count++;
        for (; at && out->ids[at - 1] > id; at--) out->ids[at] = out->ids[at - 1];
        out->ids[at] = id;
    }
    closedir(d);
    return 0;
}

int master_ids_find_last(const char *dir, uint64_t *last, struct error *err)
{
    master_ids_auto struct master_ids m = {0};
    int rc = master_ids_read(&m, dir, err);
    if (m.count && m.ids[m.count - 1] > *last) *last = m.ids[m.count - 1];
    return rc;
}

void master_ids_free(struct master_ids *m)
{
    mem_free(m->ids);
}

static bool is_data_directory(const char *dir)
{
    mem_auto char *identity = mem_printf("%s/identity", dir);
    return access(identity, R_OK) == 0;
}

static int source_open(const char *dir, bool check_later, struct store **out, struct error *err)
{
    struct store_options options = {.dir = dir, .read_only = true, .check_later = check_later};
    PROGRESS_LINE(step, "Opening the log");
    return store_open(out, &options, err);
}

/* Compares the terms before the indexes. A restored cluster continues in a later term, but possibly from an earlier
 * entry than its lost masters had. */
static bool source_is_further(struct store *a, struct store *b)
{
    uint64_t x = store_committed_get(a), y = store_committed_get(b), term_x = 0, term_y = 0;
    if (store_term_at(a, x, &term_x, NULL) || store_term_at(b, y, &term_y, NULL)) return x > y;
    return term_x != term_y ? term_x > term_y : x > y;
}

/* Opens the master whose committed log is the most advanced. Masters whose data cannot be read are skipped. */
static int source_open_furthest(const char *dir, struct store **out, struct error *err)
{
    struct store *best = NULL;
    master_ids_auto struct master_ids masters = {0};
    int rc = master_ids_read(&masters, dir, err);
    if (!rc) rc = error_set(err, E_NOTFOUND, "%s does not contain a master's data", dir);
    for (size_t i = 0; i < masters.count; i++) {
        mem_auto char *path = mem_printf("%s/m%" PRIu64, dir, masters.ids[i]);
        struct store *s;
        if (!is_data_directory(path)) continue;
        rc = source_open(path, false, &s, err);
        if (rc) {
            progress_line_erase();
            fprintf(stderr, "logship: skipping %s: %s\n", path, err ? err->text : "");
            continue;
        }
        if (best && !source_is_further(s, best)) {
            store_close(s);
            continue;
        }
        if (best) store_close(best);
        best = s;
    }
    if (!best) return rc;
    *out = best;
    return 0;
}

static int source_open_any(const char *dir, const char *master, bool check_later,
                           struct store **out, struct error *err)
{
    if (is_data_directory(dir)) return source_open(dir, check_later, out, err);
    if (!master) return source_open_furthest(dir, out, err);
    mem_auto char *path = mem_printf("%s/%s", dir, master);
    return source_open(path, check_later, out, err);
}

int log_source_open(const char *dir, const char *master, struct store **out, struct error *err)
{
    return source_open_any(dir, master, false, out, err);
}

int log_source_open_replay(const char *dir, const char *master, const char *until,
                           struct store **out, struct error *err)
{
    return source_open_any(dir, master, !until, out, err);
}

/* Completes the check that log_source_open_replay deferred. Its error takes precedence over `rc`, because it is more
 * informative than that of a failed replay. */
static int source_check(struct store *s, uint64_t first, uint64_t last, int rc, struct error *err)
{
    struct error found = {0};
    int damage = store_finish_check(s, first, rc && rc != E_NOTFOUND ? 0 : last, &found);
    if (damage && err) *err = found;
    return damage ? damage : rc;
}

int log_source_replay(struct replay **out, struct store *s, const char *until, struct error *err)
{
    uint64_t revision = UINT64_MAX;
    PROGRESS_LINE(step, "Replaying the log");
    mem_use_huge_pages();
    int rc = until ? replay_moment(s, until, MOMENT_END, &revision, err) : 0;
    if (!rc) rc = replay_open(out, s, revision, err);
    if (rc) return source_check(s, 1, 0, rc, err);
    const struct world *w = replay_world(*out);
    uint64_t first = w->index + 1;
    replay_accept_loss(*out);
    rc = replay_to(*out, revision, err);
    const struct log_range lost = replay_lost(*out);
    if (lost.last) progress_line_erase();
    if (lost.last)
        fprintf(stderr,
                "warning: this state may lack changes, because no copy is left of log "
                "entry %" PRIu64 "; 'logship verify' lists their objects\n",
                lost.last);
    rc = source_check(s, first, w->index, rc, err);
    if (rc != E_NOTFOUND) return rc;
    if (!until) return 0;
    return error_set(err, rc, "the log is known to be committed only up to revision %" PRIu64,
                     w->revision);
}
