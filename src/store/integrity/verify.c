/* Implements store_verify, which reads everything in a data directory and reports all damage. */
#include "store/integrity/check.h"
#include "store/keyframe/keyframe_internal.h"
#include "store/log/wal.h"
#include "store/state/state_internal.h"

#include <inttypes.h>
#include <stdio.h>

struct verify_name {
    uint64_t first;
    char *path, name[sizeof((struct segment *)0)->name];
};

/* Copies the names of the segments, because the table may change while they are read. */
static struct verify_name *verify_names(struct store *s, size_t *n)
{
    pthread_mutex_lock(&s->lock);
    struct verify_name *names = mem_alloc((s->count + 1) * sizeof *names);
    *n = s->count;
    for (size_t i = 0; i < s->count; i++) {
        names[i].first = s->segments[i]->first;
        names[i].path = mem_strdup(s->segments[i]->path);
        memcpy(names[i].name, s->segments[i]->name, sizeof names[i].name);
    }
    pthread_mutex_unlock(&s->lock);
    return names;
}

static void verify_report(struct store_findings *f, const char *name, const struct check_result *r)
{
    char line[160];
    snprintf(line, sizeof line, "%s: %" PRIu64 " entries, up to %" PRIu64, name, r->records,
             r->last.index);
    if (f->report) f->report(f->ctx, false, line);
}

/* Checks one segment and reports the result. If *known is set, *end is where the previous segment ended, and the
 * boundary between the two is checked too. *known and *end are updated for the next segment. */
static void verify_segment(struct store *s, const struct check_job *job, bool *known,
                           struct record_base *end, struct store_findings *f)
{
    struct check_result result = {0};
    struct error err = {0};
    const struct segment *seg = job->segment;
    int rc = store_probe_run(s, seg->name, check_segment, job, &result, &err);
    rc = check_disk(seg, rc, &err);
    struct error joint = {0};
    bool whole = !rc || result.damaged;
    store_findings_add(f, rc, err.text);
    const struct log_range between = {end->index + 1, result.base.index};
    if (job->accepted && between.first <= between.last &&
        log_holes_has_final(job->accepted, between))
        *known = false;
    if (whole && *known && check_segment_boundary(seg, end, &result.base, &joint)) {
        store_findings_add(f, E_CORRUPT, joint.text);
        rc = E_CORRUPT;
    }
    if (!rc) verify_report(f, seg->name, &result);
    *end = result.last;
    *known = whole && result.whole_end;
}

static void verify_wal(struct store *s, struct store_findings *f)
{
    struct check_result result = {0};
    struct error err = {0};
    /* A store that was opened only for this check has not loaded the file. */
    int rc = s->read_only ? wal_open(s, &err) : 0;
    if (!rc) rc = check_wal(s, &result, &err);
    store_findings_add(f, rc, err.text);
    if (!rc && result.records) verify_report(f, "wal", &result);
}

int check_log(struct store *s, const struct log_holes *accepted, struct store_findings *f)
{
    size_t n;
    struct verify_name *names = verify_names(s, &n);
    struct record_base end = {0};
    unsigned before = f->count;
    bool known = false;
    for (size_t i = 0; i < n; i++) {
        struct segment seg = {.first = names[i].first, .path = names[i].path};
        memcpy(seg.name, names[i].name, sizeof seg.name);
        const struct check_job job = {.segment = &seg,
                                      .tail_bytes = UINT64_MAX,
                                      .accepted = accepted,
                                      .at_rest = i + 1 < n || store_is_stopped(s)};
        verify_segment(s, &job, &known, &end, f);
        mem_free(names[i].path);
    }
    mem_free(names);
    if (known) verify_wal(s, f);
    return f->count > before ? f->worst.code : 0;
}

static void verify_identity(struct store *s, struct store_findings *f)
{
    struct store_identity identity;
    struct error err = {0};
    int rc = identity_read(s->dir, &identity, &err);
    if (rc != E_NOTFOUND) store_findings_add(f, rc, err.text);
}

/* Checks that the hard state, the log and the committed index agree. store_load_log explains the order of the reads. */
static void verify_agreement(struct store *s, uint64_t committed, struct store_findings *f)
{
    struct error err = {0};
    uint64_t term = UINT64_MAX;
    int rc = store_load_bounds(s, &err);
    hard_state_check(s, &term, f);
    if (!rc) rc = check_agreement(s, committed, term, &err);
    store_findings_add(f, rc, err.text);
}

int store_verify(struct store *s, store_report_fn *report, void *ctx, struct error *err)
{
    return store_verify_except(s, NULL, report, ctx, err);
}

int store_verify_except(struct store *s, const struct log_holes *accepted, store_report_fn *report,
                        void *ctx, struct error *err)
{
    struct store_findings f = {.report = report, .ctx = ctx};
    uint64_t committed = store_committed_get(s), term;
    if (s->read_only) {
        int rc = segments_scan(s, err);
        if (rc) return rc;
    }
    verify_identity(s, &f);
    int log = check_log(s, accepted, &f);
    /* A damaged log is not read in this process, because LMDB might crash. */
    if (log)
        hard_state_check(s, &term, &f);
    else
        verify_agreement(s, committed, &f);
    keyframe_check_all(s, log == 0, &f);
    if (f.worst.code == E_CORRUPT) return error_set(err, E_CORRUPT, "%s: damage was found", s->dir);
    return f.count ? error_set(err, f.worst.code, "%s", f.worst.text) : 0;
}
