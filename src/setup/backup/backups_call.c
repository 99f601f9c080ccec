#include "setup/backup/backups_call.h"

#include "base/mem.h"
#include "client/polling.h"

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
    return session_fetch(s, &call, out, err);
}

int backups_get_status(struct session *s, struct session_answer *out, struct error *err)
{
    return session_fetch(s, SESSION_CALL(.path = "/logship/status"), out, err);
}

/* Returns the first of the cluster's problems that concerns backups, or an empty text. */
static struct str backups_find_problem(struct mp status)
{
    static const char *const phrases[] = {"backups to ", "the backup "};
    for (struct mp_iter it = mp_items(mp_get(status, "concerns")); mp_iter_next(&it);)
        for (size_t i = 0; i < COUNT_OF(phrases); i++)
            if (memmem(it.value.s.p, mp_str(it.value).n, phrases[i], strlen(phrases[i])))
                return it.value.s;
    return (struct str){0};
}

int backups_await(struct session *s, uint64_t revision, struct error *err)
{
    /* A master looks at the schedule once per heartbeat, so its state may lag behind the revision for a while. */
    bool was_scheduled = false;
    for (struct polling p = polling_start(POLLING_FOREVER, 100); polling_next(&p);) {
        session_answer_auto struct session_answer answer = {0};
        int rc = backups_get_status(s, &answer, err);
        if (rc) return error_wrap(err, rc, "the backup continues, but its result is unknown");
        const struct mp status = mp_read_buf(&answer.packed), backups = mp_get(status, "backups");
        const struct str problem = backups_find_problem(status);
        if ((uint64_t)mp_i64(mp_get(backups, "verifiedRevision"), 0) >= revision) return 0;
        if ((uint64_t)mp_i64(mp_get(backups, "failedRevision"), 0) >= revision && problem.n)
            return error_set(err, E_IO, "%.*s", STR_ARGS(problem));
        bool is_scheduled = mp_is(mp_get(backups, "state"), "Scheduled");
        if (was_scheduled && !is_scheduled) break;
        was_scheduled = is_scheduled;
    }
    return error_set(err, E_CONFLICT, "the schedule was removed or paused meanwhile");
}
