#include "cli/past/undo/heading.h"

#include "base/arena.h"
#include "base/map.h"
#include "proto/log/recording.h"
#include "proto/scalar/moment.h"
#include "proto/scalar/time_zone.h"
#include "proto/scalar/timefmt.h"
#include "terminal/local_time.h"

#include <inttypes.h>

enum { MINUTE_S = 60, HOUR_S = 3600, DAY_S = 86400 };

static int64_t days_ago(const struct undo_times *t, int64_t unix_s)
{
    int64_t now_s = t->now_ms / 1000;
    return (now_s + time_zone_offset(t->zone, now_s)) / DAY_S -
           (unix_s + time_zone_offset(t->zone, unix_s)) / DAY_S;
}

static void put_span(int64_t s, struct buf *out)
{
    if (s < 2 * MINUTE_S)
        buf_printf(out, "%" PRId64 " s", s);
    else if (s < HOUR_S || (s < 2 * HOUR_S && s % HOUR_S >= MINUTE_S))
        buf_printf(out, "%" PRId64 " min", s / MINUTE_S);
    else if (s < 2 * DAY_S)
        buf_printf(out, "%" PRId64 " h", (s + HOUR_S / 2) / HOUR_S);
    else
        buf_printf(out, "%" PRId64 " days", s / DAY_S);
}

/* Appends a time such as "yesterday 19:27 EST". */
static void put_day_and_time(const struct undo_times *t, int64_t unix_s, struct buf *out)
{
    enum { DATE = 10 };
    char text[TIME_TEXT];
    int64_t days = days_ago(t, unix_s);
    time_format_s(unix_s + time_zone_offset(t->zone, unix_s), text);
    text[DATE] = '\0';
    buf_printf(out, "%s %.*s ",
               days == 0   ? "today"
               : days == 1 ? "yesterday"
                           : text,
               unix_s % MINUTE_S ? 8 : 5, text + DATE + 1);
    put_zone_name(t->zone, unix_s, out);
}

/* Appends the time that `text` stands for. `revision_s` is its time if it is a revision, or 0 if that is unknown. */
static void put_reading(const struct undo_times *t, const char *text, int64_t revision_s,
                        struct buf *out)
{
    struct moment m = {0};
    if (parse_local_moment(t->zone, t->now_ms, text, &m, NULL)) {
        buf_puts(out, text);
        return;
    }
    int64_t unix_s = m.is_revision ? revision_s : m.first_ms / 1000,
            ago_s = t->now_ms / 1000 - unix_s;
    if (m.is_revision)
        buf_printf(out, "revision %" PRIu64 "%s", m.revision, revision_s ? " of " : "");
    if (m.is_revision && !revision_s) return;
    put_day_and_time(t, unix_s, out);
    buf_puts(out, " (");
    put_span(ago_s < 0 ? 0 : ago_s, out);
    buf_puts(out, " ago)");
}

static void put_authors(struct mp plan, struct buf *out)
{
    struct map names = {0};
    struct arena *memory = arena_new();
    bool accounts = false, is_unknown = false;
    mp_each(item, mp_get(plan, "items")) {
        if (mp_bool(mp_get(item.value, "followed"), false)) continue;
        mp_each(it, mp_get(item.value, "authors")) {
            buf_auto struct buf name = BUF_INIT;
            /* In a recording, one person's changes can differ in their certainty. */
            struct str user = mp_str(mp_get(it.value, "who")),
                       own = mp_str(mp_path(it.value, "caller.user"));
            buf_printf(&name, "%.*s as %.*s", STR_ARGS(own.n ? own : user), STR_ARGS(user));
            map_put(&names, arena_text(memory, buf_str(&name)), name.len, memory);
            is_unknown |= user_is_unidentified(mp_str(mp_get(it.value, "who")));
            accounts |= str_starts(mp_str(mp_get(it.value, "who")), "system:");
        }
    }
    if (names.count && !is_unknown)
        buf_printf(out, " by %zu %s", names.count,
                   names.count == 1 ? (accounts ? "account" : "person")
                                    : (accounts ? "accounts" : "people"));
    map_free(&names);
    arena_free(memory);
}

void undo_put_heading(const struct undo_times *t, struct mp plan, struct buf *out)
{
    enum { SHOWN_MAX = 60 };
    int64_t since_s = time_parse_s(mp_str(mp_get(plan, "sinceTime"))),
            changes = mp_i64(mp_get(plan, "changes"), -1);
    if (t->since) {
        buf_puts(out, "Since ");
        put_reading(t, t->since, since_s, out);
    } else if (!strchr(t->revisions, ',')) {
        buf_puts(out, "Only ");
        put_reading(t, t->revisions, since_s, out);
    } else {
        buf_printf(out, "Only revisions %.*s%s, from ", SHOWN_MAX, t->revisions,
                   strlen(t->revisions) > SHOWN_MAX ? "..." : "");
        put_day_and_time(t, since_s, out);
        buf_puts(out, " on");
    }
    if (t->until) {
        buf_puts(out, " until ");
        put_reading(t, t->until, 0, out);
    }
    if (changes < 0) return; /* Older masters do not count them. */
    buf_printf(out, ": %" PRId64 " change%s", changes, changes == 1 ? "" : "s");
    put_authors(plan, out);
}

enum undo_doubt undo_put_doubt(const struct undo_times *t, struct buf *out)
{
    struct moment m = {0};
    if (!t->since || parse_local_moment(t->zone, t->now_ms, t->since, &m, NULL))
        return UNDO_DOUBT_NONE;
    if (m.is_revision && t->since[0] == '0' && strlen(t->since) == 4) {
        buf_printf(out, "--since %s is read as REVISION %" PRIu64 ". For a time, write %.2s:%s.",
                   t->since, m.revision, t->since, t->since + 2);
        return UNDO_DOUBT_REVISION;
    }
    int64_t unix_s = m.first_ms / 1000, ago_s = t->now_ms / 1000 - unix_s;
    bool is_ahead = DAY_S - ago_s <= HOUR_S;
    if (!m.is_time_of_day || (!days_ago(t, unix_s) && !is_ahead)) return UNDO_DOUBT_NONE;
    buf_printf(out, "--since %s reaches back ", t->since);
    put_span(ago_s, out);
    buf_puts(out, ", to YESTERDAY (");
    put_local_time(t->zone, unix_s, out);
    buf_puts(out, "), because its next occurrence is still ");
    put_span(ago_s < DAY_S ? DAY_S - ago_s : 0, out);
    buf_puts(out, " ahead.");
    if (time_zone_offset(t->zone, unix_s) && !t->since[strspn(t->since, "0123456789:.")])
        buf_printf(out, " For a time in UTC, write '%s UTC'.", t->since);
    return is_ahead ? UNDO_DOUBT_AHEAD : UNDO_DOUBT_YESTERDAY;
}
