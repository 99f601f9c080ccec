#include "setup/backup/backup_take.h"

#include "base/mem.h"
#include "base/progress_line.h"
#include "client/polling.h"
#include "history/backup/single/backup_reader.h"
#include "history/backup/single/backup_source.h"
#include "history/backup/single/backup_writer.h"
#include "history/backup/single/rehearsal.h"
#include "history/replay/log_source.h"
#include "history/replay/replay.h"
#include "setup/local/cluster_dir.h"

#include <inttypes.h>

/* Opens the files to back up. The backup of a running cluster includes the entries that are known to be committed, and
 * that of a stopped cluster includes all entries. */
static int backup_open_source(const struct backup_take *w, struct backup_source *out,
                              struct error *err)
{
    int rc = backup_source_open(out, w->dir, NULL, err);
    if (rc != E_LOCKED) return rc;
    *out = (struct backup_source){0};
    rc = log_source_open(w->dir, NULL, &out->store, err);
    if (!rc) rc = backup_source_describe(out, err);
    out->info.index = rc ? 0 : store_committed_get(out->store);
    return rc;
}

static int backup_from_files(const struct backup_take *w, struct backup_writer *to,
                             struct error *err)
{
    struct backup_source from;
    struct backup_reader *reader = NULL;
    buf_auto struct buf frame = BUF_INIT;
    uint64_t since = w->no_history ? UINT64_MAX : 0;
    int rc = backup_open_source(w, &from, err);
    if (rc) return rc;
    if (w->since) rc = replay_moment(from.store, w->since, MOMENT_BEGIN, &since, err);
    if (!from.is_backup) from.info.seal_key = cluster_key_fingerprint(w->dir, from.info.cluster);
    if (!rc) rc = backup_reader_open_with_holes(&reader, from.store, &from.info, since, err);
    while (!rc && !(rc = backup_reader_next(reader, &frame, err))) {
        rc = backup_writer_write(to, frame.data, frame.len, err);
        buf_clear(&frame);
    }
    backup_reader_close(reader);
    backup_source_close(&from);
    return rc == E_NOTFOUND ? 0 : rc;
}

static int backup_consume(void *writer, struct str bytes, struct error *err)
{
    return backup_writer_write(writer, bytes.p, bytes.n, err);
}

static int backup_from_server(const struct backup_take *w, struct backup_writer *to,
                              struct error *err)
{
    buf_auto struct buf path = BUF_INIT;
    buf_puts(&path, "/logship/backup");
    if (w->no_history) buf_printf(&path, "?since=%" PRId64, INT64_MAX);
    session_put_param(&path, "since", w->since);
    session_put_param(&path, "frames", "compressed");
    if (!w->is_for_older_version) session_put_param(&path, "holes", "true");
    const struct session_call call = {.path = path.data,
                                      .consume = backup_consume,
                                      .ctx = to,
                                      .silence_ms = 60 * 1000,
                                      .permission_hint = w->permission_hint,
                                      .feature = "backups"};
    return session_fetch(w->session, &call, NULL, err);
}

int backup_take(const struct backup_take *w, struct backup_info *out, struct error *err)
{
    struct backup_writer *to;
    PROGRESS_LINE(step, "Copying the data");
    int rc = backup_writer_open(&to, w->to, err);
    if (rc) return rc;
    rc = w->session ? backup_from_server(w, to, err) : backup_from_files(w, to, err);
    if (!rc) return backup_writer_finish(to, out, err);
    backup_writer_abandon(to);
    return rc;
}

/* The backup is kept in any case, and a lack of scratch space does not make it a failure. */
int backup_take_verify(const char *path, struct error *err)
{
    struct backup_source from = {0};
    PROGRESS_LINE(step, "Verifying the backup");
    int rc = backup_source_open(&from, path, NULL, err);
    if (!rc) rc = rehearsal_verify(&from, err);
    backup_source_close(&from);
    progress_line_end(&step);
    if (rc == E_CORRUPT) return error_wrap(err, rc, "%s", path);
    if (rc)
        fprintf(stderr,
                "warning: the backup is complete, but could not be verified by a restore in "
                "$TMPDIR: %s\n",
                err->text);
    return 0;
}

int backups_call(struct session *s, const char *method, const char *query, struct str body,
                 struct session_answer *out, struct error *err)
{
    /* Deleting a backup takes one request to S3 for each file of its log. */
    enum { SILENCE_MS = 30 * 60 * 1000 };
    mem_auto char *path = mem_printf("/logship/backups%s", query);
    const struct session_call call = {.method = method,
                                      .path = path,
                                      .content_type = body.n ? "application/octet-stream" : NULL,
                                      .body = body,
                                      .silence_ms = SILENCE_MS,
                                      .feature = "scheduled backups"};
    PROGRESS_LINE(step, "Waiting for the backup location");
    return session_fetch(s, &call, out, err);
}

/* Picks the text that explains a failed backup from the cluster's problems. */
static struct str backups_find_problem(struct mp status)
{
    static const char *const phrases[] = {"backups to ", "the backup "};
    mp_each(it, mp_get(status, "concerns"))
        for (size_t i = 0; i < COUNT_OF(phrases); i++)
            if (memmem(it.value.s.p, mp_str(it.value).n, phrases[i], strlen(phrases[i])))
                return it.value.s;
    return STR("the backup has failed; run 'logship status' for the reason");
}

int backups_await(struct session *s, uint64_t revision, struct error *err)
{
    /* A master looks at the schedule once per heartbeat, so its state may lag behind the revision for a while. */
    bool was_scheduled = false;
    PROGRESS_LINE(step, "Waiting for the backup");
    for (struct polling p = polling_start(POLLING_FOREVER, 100); polling_next(&p);) {
        session_answer_auto struct session_answer answer = {0};
        int rc = session_fetch(s, SESSION_CALL(.path = "/logship/status"), &answer, err);
        if (rc) return error_wrap(err, rc, "the backup continues, but its result is unknown");
        const struct mp status = mp_read_buf(&answer.packed), backups = mp_get(status, "backups");
        if ((uint64_t)mp_i64(mp_get(backups, "verifiedRevision"), 0) >= revision) return 0;
        if ((uint64_t)mp_i64(mp_get(backups, "failedRevision"), 0) >= revision)
            return error_set(err, E_IO, "%.*s", STR_ARGS(backups_find_problem(status)));
        bool is_scheduled = mp_is(mp_get(backups, "state"), "Scheduled");
        if (was_scheduled && !is_scheduled) break;
        was_scheduled = is_scheduled;
    }
    return error_set(err, E_CONFLICT, "the schedule was removed or paused meanwhile");
}
