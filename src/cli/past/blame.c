/* `logship past blame` prints a manifest with the author, time and request of each line's last change. */
#include "api/encoding/refusal_cause.h"
#include "base/mem.h"
#include "base/printable.h"
#include "cli/past/clusters.h"
#include "cli/past/past.h"
#include "cli/past/text/releases_text.h"
#include "client/past/past_list.h"
#include "proto/log/recording.h"
#include "terminal/grid.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"
#include "terminal/who.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Print an object's manifest, annotating each line with who last set it, when, and in which\n"
    "request. For a deleted object, print its last version. -o wide adds the client program and\n"
    "the full request ID, which you can pass to 'past changes --request'. Secret values are not\n"
    "shown. Lines that Helm, Argo CD or Flux set also name the release or commit.\n\n"
    "    kubectl past blame deploy/web\n"
    "    kubectl past blame cm/nginx --at 00:05";

/* Appends the request that made the change, such as "patch scale 0012c4". A controller's change has no request, so the
 * revision that it reacted to is shown instead. */
static void put_request(struct mp change, bool wide, struct buf *out)
{
    /* The request IDs from one master differ only in these digits. */
    enum { NUMBER_AT = 24, NUMBER_DIGITS = 6 };
    struct mp caller = mp_get(change, "caller");
    struct str id = mp_str(mp_get(change, "auditID")), agent = mp_str(mp_get(caller, "agent")),
               program = {0};
    int64_t cause =
        mp_is(mp_get(change, "who"), RECORDER_USER) ? 0 : mp_i64(mp_get(change, "cause"), 0);
    if (!wide && id.n >= NUMBER_AT + NUMBER_DIGITS)
        id = (struct str){id.p + NUMBER_AT, NUMBER_DIGITS};
    if (wide) str_split(&agent, ' ', &program);
    const struct str words[] = {mp_str(mp_get(caller, "verb")),
                                mp_str(mp_get(caller, "subresource")), id, program};
    for (size_t i = 0; id.n && i < COUNT_OF(words); i++)
        if (words[i].n) buf_printf(out, "%s%.*s", out->len ? " " : "", STR_ARGS(words[i]));
    if (!out->len && cause) buf_printf(out, "after %" PRId64, cause);
    if (!out->len) buf_putc(out, '-');
}

static void put_author(const struct past_cli *p, struct grid *g, struct mp change, struct mp line)
{
    buf_auto struct buf time = BUF_INIT, who = BUF_INIT, request = BUF_INIT;
    struct mp unknown = mp_get(change, "unknown");
    struct str manager = mp_str(mp_get(line, "manager")),
               written = mp_str(mp_get(line, "managerTime"));
    /* A manager's time is that of its last write, which may have set other fields. */
    if (written.n) buf_puts(&time, "<=");
    put_local_text(p->zone, written.n ? written : mp_str(mp_get(change, "time")), &time);
    if (manager.n)
        buf_printf(&who, "someone using %.*s", STR_ARGS(manager));
    else
        who_put(change, p->wide, &who);
    put_request(change, p->wide, &request);
    if (unknown.type != MP_END)
        buf_puts(&who, mp_is(unknown, "erased")        ? "(erased)"
                       : mp_is(unknown, "notKept")     ? "(not kept)"
                       : mp_is(unknown, "notRecorded") ? "(not recorded)"
                                                       : "(too many changes)");
    grid_printf(g, GRID_YELLOW, "%s%" PRId64,
                unknown.type == MP_END ? "" : "<=", mp_i64(mp_get(change, "revision"), 0));
    grid_cell(g, GRID_DIM, time.len ? buf_str(&time) : STR("-"));
    grid_cell(g, GRID_PLAIN, buf_str(&who));
    grid_cell(g, GRID_DIM, buf_str(&request));
}

static void put_release_cell(struct grid *g, struct mp release)
{
    buf_auto struct buf text = BUF_INIT;
    if (release.type == MP_MAP) release_put_short(release, &text);
    grid_cell(g, GRID_PLAIN, text.len ? buf_str(&text) : STR("-"));
}

static void say_deleted(const struct past_cli *p, struct mp change)
{
    buf_auto struct buf who = BUF_INIT, line = BUF_INIT;
    if (change.type == MP_END) return;
    who_put(change, p->wide, &who);
    printable_put(buf_str(&who), &line);
    buf_puts(&line, " at ");
    put_local_text(p->zone, mp_str(mp_get(change, "time")), &line);
    struct str release = mp_str(mp_path(change, "release.text"));
    if (release.n) {
        buf_puts(&line, ", when ");
        printable_put(release, &line);
    }
    fprintf(stderr, "It was deleted by %s. This is its last version.\n", line.data);
}

static void blame_show(const struct past_cli *p, struct mp answer)
{
    struct grid g = {0};
    struct mp list = mp_get(answer, "changes");
    mem_auto struct mp *changes = mem_zalloc((list.count + 1) * sizeof *changes);
    uint32_t count = 0;
    bool releases = false;
    mp_each(it, list) {
        changes[count++] = it.value;
        releases |= release_id_of(it.value) != 0;
    }
    GRID_TITLES(&g, "REVISION", "TIME", "WHO", "REQUEST", releases ? "RELEASE" : NULL, "MANIFEST");
    mp_each(it, mp_get(answer, "lines")) {
        uint64_t n = (uint64_t)mp_i64(mp_get(it.value, "change"), count);
        struct mp change = changes[n < count ? n : count];
        put_author(p, &g, change, it.value);
        if (releases) put_release_cell(&g, mp_get(change, "release"));
        grid_cell(&g, GRID_PLAIN, mp_str(mp_get(it.value, "text")));
        grid_end_row(&g);
    }
    say_deleted(p, mp_get(answer, "deleted"));
    output_show_grid(&g);
}

static int blame_work(void *ctx, struct error *err)
{
    struct past_cli *p = ctx;
    const struct past_target *t = &p->target;
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    int rc = past_cli_put_query(p, "blame", &target, err);
    if (rc) return rc;
    rc = past_cli_ask(p, target.data, &answer, err);
    if (rc == E_NOTFOUND && !p->at &&
        refusal_has_cause(mp_read_buf(&answer.packed), REFUSAL_OBJECT_NOT_IN_HISTORY))
        return past_cli_error_never_existed(p, t, (struct mp){0}, err);
    if (!rc && !past_cli_print_document(p, buf_str(&answer.packed)))
        blame_show(p, mp_read_buf(&answer.packed));
    return rc;
}

int cmd_past_blame(struct invocation *c, struct error *err)
{
    past_cli_auto struct past_cli p = {0};
    const struct option_row rows[] = {
        {PAST_AT_OPTION(p), .help = "TIME  use the state at this time or revision (default: now)"},
    };
    int rc = PAST_PARSE(c, &p, about, rows, NULL);
    if (!rc) rc = past_read_object(c, &p);
    if (!rc && p.all) rc = cli_usage(c, "-A is not supported; specify the namespace with -n");
    return rc ? rc : clusters_print_sections(&p, blame_work, &p, err);
}
