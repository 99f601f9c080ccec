#include "cli/past/text/user_actions_text.h"

#include "base/printable.h"
#include "cli/past/text/changes_text.h"
#include "terminal/grid.h"
#include "terminal/local_time.h"
#include "terminal/who.h"

#include <inttypes.h>

static void text_cell(struct grid *g, struct mp text)
{
    grid_cell(g, GRID_PLAIN, text.type == MP_STR ? text.s : STR(""));
}

static void number_cell(struct grid *g, struct mp number)
{
    if (number.type == MP_INT)
        grid_printf(g, GRID_PLAIN, "%" PRId64, number.i);
    else
        grid_cell(g, GRID_PLAIN, STR(""));
}

/* The cell prefers firstTimestamp, because a record may be written later than the action that it describes. */
static void time_cell(struct grid *g, const struct user_actions_style *style, struct mp item)
{
    buf_auto struct buf time = BUF_INIT;
    struct str when = mp_str(mp_get(item, "firstTimestamp"));
    if (!when.n) when = mp_str(mp_get(item, "time"));
    put_local_text(style->zone, when.n ? when : STR(""), &time);
    cluster_mark_time(item, &time);
    grid_cell(g, GRID_DIM, buf_str(&time));
}

static void put_titles(struct grid *g, const struct user_actions_style *style, bool steps)
{
    GRID_TITLES(g, style->clusters ? "CLUSTER" : NULL, "REVISION", "TIME", steps ? "STEP" : NULL,
                "WHO", style->wide ? "ADDRESS" : NULL, style->wide ? "CREDENTIAL" : NULL,
                steps ? "NAMESPACE" : NULL, "WHAT");
}

static void put_user_action(struct grid *g, const struct user_actions_style *style, struct mp item,
                            bool steps)
{
    buf_auto struct buf who = BUF_INIT, what = BUF_INIT;
    struct str text = mp_str(mp_get(item, "text"));
    int64_t count = mp_i64(mp_get(item, "count"), 1);
    cluster_put_cell(g, item);
    number_cell(g, mp_get(item, "revision"));
    time_cell(g, style, item);
    if (steps) number_cell(g, mp_get(item, "step"));
    if (mp_get(item, "who").type == MP_STR) {
        who_put(item, style->wide, &who);
        grid_cell(g, GRID_PLAIN, buf_str(&who));
    } else {
        text_cell(g, mp_path(item, "caller.user"));
    }
    if (style->wide) text_cell(g, mp_path(item, "caller.address"));
    if (style->wide) text_cell(g, mp_path(item, "caller.credential"));
    if (steps) text_cell(g, mp_get(item, "namespace"));
    buf_append(&what, text.p, text.n);
    if (count > 1) {
        buf_printf(&what, " (%" PRId64 " times, until ", count);
        put_local_text(style->zone, mp_str(mp_get(item, "lastTimestamp")), &what);
        buf_putc(&what, ')');
    }
    grid_cell(g, GRID_PLAIN, buf_str(&what));
    grid_end_row(g);
}

void accesses_put(struct mp answer, const struct user_actions_style *style, struct buf *out)
{
    grid_auto struct grid g = {0};
    put_titles(&g, style, false);
    mp_each(it, mp_get(answer, "items")) put_user_action(&g, style, it.value, false);
    grid_write(&g, style->colours, out);
}

/* --- a trail --- */

static bool any_has(struct mp list, const char *key, int64_t number)
{
    mp_each(it, list)
        if (mp_i64(mp_get(it.value, key), 0) == number) return true;
    return false;
}

/* Hides the creation of a service account unless its token was used. Every service account gets a token Secret, and
 * most are never used. */
static bool step_matters(struct mp answer, struct mp step)
{
    int64_t number = mp_i64(mp_get(step, "step"), 0);
    return !mp_is(mp_get(step, "type"), "AccountCreated") ||
           any_has(mp_get(answer, "items"), "step", number) ||
           any_has(mp_get(answer, "steps"), "from", number);
}

static void put_steps(struct mp answer, const struct user_actions_style *style, struct buf *out)
{
    grid_auto struct grid g = {0};
    GRID_TITLES(&g, "STEP", "FROM", "REVISION", "TIME", "TIE", "EVIDENCE");
    mp_each(it, mp_get(answer, "steps")) {
        struct mp step = it.value;
        if (!step_matters(answer, step)) continue;
        bool certain = mp_bool(mp_get(step, "certain"), false);
        int64_t shared = mp_i64(mp_get(step, "readByAnother"), 0);
        buf_auto struct buf evidence = BUF_INIT;
        struct str text = mp_str(mp_get(step, "evidence"));
        buf_append(&evidence, text.p, text.n);
        if (shared) buf_printf(&evidence, "; somebody else read it at revision %" PRId64, shared);
        number_cell(&g, mp_get(step, "step"));
        number_cell(&g, mp_get(step, "from"));
        number_cell(&g, mp_get(step, "revision"));
        time_cell(&g, style, step);
        grid_cell(&g, certain ? GRID_PLAIN : GRID_YELLOW,
                  certain ? STR("certain") : STR("possible"));
        grid_cell(&g, GRID_PLAIN, buf_str(&evidence));
        grid_end_row(&g);
    }
    grid_write(&g, style->colours, out);
}

static void put_user_actions(struct mp answer, const struct user_actions_style *style, bool certain,
                             struct buf *out)
{
    grid_auto struct grid g = {0};
    unsigned count = 0;
    put_titles(&g, style, true);
    mp_each(it, mp_get(answer, "items")) {
        if (mp_bool(mp_get(it.value, "certain"), false) != certain) continue;
        put_user_action(&g, style, it.value, true);
        count++;
    }
    if (count) {
        buf_puts(out, certain ? "\nDone by " : "\nPossibly done by ");
        printable_put(mp_str(mp_get(answer, "user")), out);
        buf_puts(out, certain ? ":\n" : ", but somebody else may hold the same credential:\n");
        grid_write(&g, style->colours, out);
    }
}

void trail_put(struct mp answer, const struct user_actions_style *style, struct buf *out)
{
    put_steps(answer, style, out);
    put_user_actions(answer, style, true, out);
    put_user_actions(answer, style, false, out);
}
