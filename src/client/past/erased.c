#include "client/past/erased.h"

#include "client/polling.h"
#include "terminal/print.h"

/* Lists the masters of all sites that have not completed the erasure, in `up` or `down` depending on whether they are
 * connected. Returns false if the status cannot be read. */
static bool masters_left(struct past_cli *p, int64_t revision, struct buf *up, struct buf *down)
{
    session_answer_auto struct session_answer answer = {0};
    buf_clear(up);
    buf_clear(down);
    if (session_fetch(p->session, SESSION_CALL(.path = "/logship/status"), &answer, NULL))
        return false;
    struct mp masters = mp_get(mp_read_buf(&answer.packed), "masters");
    mp_each(it, masters) {
        struct str name = mp_str(mp_get(it.value, "name"));
        struct buf *list = mp_bool(mp_get(it.value, "up"), false) ? up : down;
        if (mp_i64(mp_get(it.value, "erased"), 0) < revision)
            buf_printf(list, "%s%.*s", list->len ? ", " : "", STR_ARGS(name));
    }
    mp_each(it, mp_path(mp_read_buf(&answer.packed), "sites.masters")) {
        struct buf *list = mp_bool(mp_get(it.value, "answers"), false) ? up : down;
        if (mp_is(mp_get(it.value, "role"), "follower") &&
            mp_i64(mp_get(it.value, "erased"), 0) < revision)
            buf_printf(list, "%sstandby master %.*s", list->len ? ", " : "",
                       STR_ARGS(mp_str(mp_get(it.value, "apiAddress"))));
    }
    return true;
}

/* An erasure is usually quick, because most files are small and the masters work in parallel. */
void erase_wait(struct past_cli *p, int64_t revision)
{
    enum { WAIT_MS = 60 * 1000, PAUSE_MS = 200 };
    buf_auto struct buf up = BUF_INIT, down = BUF_INIT;
    bool known = true;
    for (struct polling poll = polling_start(WAIT_MS, PAUSE_MS); polling_next(&poll);) {
        known = masters_left(p, revision, &up, &down);
        if (!known || !up.len) break;
    }
    if (!known)
        fputs("The values are being erased from the files; the progress could not be read.\n",
              stderr);
    else if (up.len)
        fprintf(stderr,
                "%s: the erasure is still running. /logship/status shows when it is done, and the "
                "server's log shows what delays it.\n",
                up.data);
    if (known && down.len)
        fprintf(stderr,
                "%s: not connected, so the values are still in its files. It erases them when "
                "it runs again; if it never will, delete its directory.\n",
                down.data);
}

/* The lost changes of a promotion are kept as a backup, which erasures do not change. */
void erase_warn_of_lost_changes(struct past_cli *p)
{
    session_answer_auto struct session_answer answer = {0};
    struct error err = {0};
    if (session_request(p->session, SESSION_CALL(.path = "/logship/sites"), &answer, &err))
        print_line(stderr,
                   "Warning: cannot check whether other sites keep copies of the values: %.*s",
                   (int)strcspn(err.text, "\n"), err.text);
    mp_each(it, mp_get(mp_read_buf(&answer.packed), "masters"))
        if (mp_get(it.value, "lost").type == MP_MAP)
            print_line(stderr,
                       "%.*s may still have the values in lost-%lld in its data directory. Delete "
                       "that once you no longer need 'logship log --lost'.",
                       STR_ARGS(mp_str(mp_get(it.value, "apiAddress"))),
                       (long long)mp_i64(mp_path(it.value, "lost.branch"), 0));
}
