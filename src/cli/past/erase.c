/* `logship past erase` permanently erases old values of an object from the log. */
#include "base/mem.h"
#include "cli/past/past.h"
#include "client/polling.h"
#include "terminal/local_time.h"
#include "terminal/print.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Permanently erase an object's old values from the files of all masters. History then shows\n"
    "(erased) in their place, with who erased them and when. All other changes in the log can\n"
    "still be verified. Values that the object currently holds are not erased, so change or\n"
    "delete the object first. Earlier objects with the same name are included. Backups are not\n"
    "modified; see docs/concepts/history.md.\n\n"
    "    kubectl past erase secret/db --dry-run\n"
    "    kubectl past erase cm/customers --field data.carol";

static const char erase_hint[] = SEPARATE_PERMISSION_HINT(
    "Erasing", "past-erase", "--verb=post --non-resource-url=/logship/past/erase");

struct erase_args {
    struct past_cli past;
    struct option_list fields;
    bool dry_run;
};

static void put_version(const struct erase_args *w, struct mp version, struct buf *out)
{
    buf_printf(out, "revision %" PRId64 " of ", mp_i64(mp_get(version, "revision"), 0));
    put_local_text(w->past.zone, mp_str(mp_get(version, "time")), out);
}

static void erase_show(const struct erase_args *w, struct mp answer)
{
    struct mp versions = mp_get(answer, "versions");
    int64_t documents = mp_i64(mp_get(answer, "documents"), 0);
    buf_auto struct buf line = BUF_INIT;
    buf_printf(&line, "%s/%s: %" PRId64 " old version%s %s, ", w->past.target.type,
               w->past.target.name, documents, documents == 1 ? "" : "s",
               w->dry_run ? "would be erased" : "erased");
    if (versions.count > 1) buf_puts(&line, "from ");
    if (versions.count) put_version(w, mp_at(versions, 0), &line);
    if (versions.count > 1) buf_puts(&line, " to ");
    if (versions.count > 1) put_version(w, mp_at(versions, versions.count - 1), &line);
    if (w->dry_run) buf_puts(&line, " (dry run)");
    print_line(stdout, "%s", line.data);
}

/* Lists the masters and standby masters that have not completed the erasure, in `up` or `down` depending on whether
 * they are connected. Returns false if the status cannot be read. */
static bool masters_left(struct past_cli *p, int64_t revision, struct buf *up, struct buf *down)
{
    session_answer_auto struct session_answer answer = {0};
    buf_clear(up);
    buf_clear(down);
    if (session_fetch(p->session, SESSION_CALL(.path = "/logship/status"), &answer, NULL))
        return false;
    struct mp masters = mp_get(mp_read_buf(&answer.packed), "masters");
    for (struct mp_iter it = mp_items(masters); mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name"));
        struct buf *list = mp_bool(mp_get(it.value, "up"), false) ? up : down;
        if (mp_i64(mp_get(it.value, "erased"), 0) < revision)
            buf_printf(list, "%s%.*s", list->len ? ", " : "", STR_ARGS(name));
    }
    for (struct mp_iter it = mp_items(mp_path(mp_read_buf(&answer.packed), "sites.masters"));
         mp_iter_next(&it);) {
        struct buf *list = mp_bool(mp_get(it.value, "answers"), false) ? up : down;
        if (mp_is(mp_get(it.value, "role"), "follower") &&
            mp_i64(mp_get(it.value, "erased"), 0) < revision)
            buf_printf(list, "%sfollower %.*s", list->len ? ", " : "",
                       STR_ARGS(mp_str(mp_get(it.value, "apiAddress"))));
    }
    return true;
}

/* Waits up to a minute for the masters to complete the erasure. It is usually quick, because most files are small and
 * the masters work in parallel. */
static void erase_wait(struct past_cli *p, int64_t revision)
{
    enum { WAIT_MS = 60 * 1000, PAUSE_MS = 200 };
    buf_auto struct buf up = BUF_INIT, down = BUF_INIT;
    bool known = true;
    for (struct polling poll = polling_start(WAIT_MS, PAUSE_MS); polling_next(&poll);) {
        known = masters_left(p, revision, &up, &down);
        if (!known || !up.len) break;
    }
    if (!known)
        fputs("The masters are erasing them from their files now.\n", stderr);
    else if (up.len)
        fprintf(stderr,
                "%s: still at it. /logship/status says when it is done, and the master's log "
                "what is in the way.\n",
                up.data);
    if (known && down.len)
        fprintf(stderr,
                "%s: not connected, so the values are still in its files. It erases them when "
                "it runs again; if it never will, delete its directory.\n",
                down.data);
}

/* The lost changes of a promotion are kept as a backup, which erasures do not change. */
static void warn_of_lost_changes(struct past_cli *p)
{
    session_answer_auto struct session_answer answer = {0};
    struct error err = {0};
    if (session_request(p->session, SESSION_CALL(.path = "/logship/sites"), &answer, &err))
        print_line(stderr,
                   "Warning: cannot check whether other sites keep copies of the values: %.*s",
                   (int)strcspn(err.text, "\n"), err.text);
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&answer.packed), "masters"));
         mp_iter_next(&it);)
        if (mp_get(it.value, "lost").type == MP_MAP)
            print_line(stderr,
                       "%.*s may still have the values in lost-%lld in its data directory. Delete "
                       "that once you no longer need 'logship log --lost'.",
                       STR_ARGS(mp_str(mp_get(it.value, "apiAddress"))),
                       (long long)mp_i64(mp_path(it.value, "lost.branch"), 0));
}

static int erase_run(struct erase_args *w, struct error *err)
{
    buf_auto struct buf path = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    int rc = past_cli_put_query(&w->past, "erase", &path, err);
    for (size_t i = 0; i < w->fields.count; i++)
        session_put_param(&path, "field", w->fields.items[i]);
    if (w->dry_run) session_put_param(&path, "dryRun", "true");
    const struct session_call call = {.method = "POST",
                                      .path = path.data,
                                      .is_idempotent = w->dry_run,
                                      .permission_hint = erase_hint};
    if (!rc) rc = session_fetch(w->past.session, &call, &answer, err);
    if (rc) return rc;
    struct str packed = {answer.packed.data, answer.packed.len};
    struct mp document = mp_read(packed.p, packed.n);
    if (!past_cli_print_document(&w->past, packed)) erase_show(w, document);
    if (!w->dry_run) erase_wait(&w->past, mp_i64(mp_get(document, "revision"), 0));
    warn_of_lost_changes(&w->past);
    return 0;
}

int cmd_past_erase(struct invocation *c, struct error *err)
{
    struct erase_args w = {0};
    const struct option_row rows[] = {
        {.name = "field",
         OPTION_IN(w.fields),
         .help = "FIELD  erase only this field, such as data.carol; may be repeated"},
        {.name = "until",
         OPTION_IN(w.past.until),
         .help = "TIME  erase only versions up to this time or revision"},
        {.name = "dry-run",
         OPTION_IN(w.dry_run),
         .help = "show what would be erased, without erasing it"},
    };
    int rc = PAST_PARSE(c, &w.past, about, rows,
                        "an erasure is permanent, so each cluster must be named on its own");
    if (!rc) rc = past_read_object(c, &w.past);
    if (!rc && w.past.all) rc = cli_usage(c, "-A is not supported; specify the namespace with -n");
    if (!rc) rc = erase_run(&w, err);
    mem_free(w.fields.items);
    past_cli_close(&w.past);
    return rc;
}
