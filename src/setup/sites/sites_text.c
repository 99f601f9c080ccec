#include "setup/sites/sites_text.h"

#include "base/mem.h"
#include "base/printable.h"
#include "proto/scalar/timefmt.h"
#include "terminal/grid.h"
#include "terminal/local_time.h"

static bool is_standby(struct mp master)
{
    return mp_is(mp_get(master, "role"), "follower");
}

static void put_lag(struct grid *g, struct mp master)
{
    enum { EXACT_S = 60, HIGH_S = 10 };
    struct mp lag = mp_get(master, "lagSeconds");
    double seconds = lag.type == MP_DOUBLE ? lag.d : (double)mp_i64(lag, -1);
    buf_auto struct buf text = BUF_INIT;
    if (!is_standby(master))
        buf_puts(&text, "<none>");
    else if (seconds < 0)
        buf_puts(&text, "<unknown>");
    else if (seconds < EXACT_S)
        buf_printf(&text, "%.1fs", seconds);
    else
        time_put_age((int64_t)seconds, &text);
    grid_cell(g, seconds >= HIGH_S ? GRID_RED : GRID_PLAIN, buf_str(&text));
}

bool sites_master_is_ready(struct mp master)
{
    return mp_bool(mp_get(master, "serves"), false) && mp_bool(mp_get(master, "sameBranch"), false);
}

static void put_site_master(struct grid *g, struct mp master)
{
    bool answers = mp_bool(mp_get(master, "answers"), false);
    bool is_ready = sites_master_is_ready(master);
    struct str host = mp_str(mp_get(master, "host"));
    int64_t revision = mp_i64(mp_get(master, "revision"), 0);
    grid_cell(g, GRID_PLAIN, mp_str(mp_get(master, "site")));
    grid_cell(g, is_ready ? GRID_PLAIN : GRID_RED,
              str_of(is_ready  ? "Ready"
                     : answers ? "NotReady"
                               : "Down"));
    grid_cell(g, GRID_PLAIN, is_standby(master) ? STR("standby") : mp_str(mp_get(master, "role")));
    if (revision)
        grid_printf(g, GRID_PLAIN, "%lld", (long long)revision);
    else
        grid_cell(g, GRID_PLAIN, STR("<unknown>"));
    put_lag(g, master);
    grid_cell(g, GRID_PLAIN, host.n ? host : STR("<unknown>"));
    grid_cell(g, GRID_PLAIN, mp_str(mp_get(master, "apiAddress")));
    grid_end_row(g);
}

static bool loss_is_later(struct mp a, struct mp b)
{
    static const char *const order[] = {"lost.generation", "lost.lastTerm", "lost.lastIndex"};
    for (size_t i = 0; i < COUNT_OF(order); i++) {
        int64_t x = mp_i64(mp_path(a, order[i]), -1), y = mp_i64(mp_path(b, order[i]), -1);
        if (x != y) return x > y;
    }
    return false;
}

struct mp sites_find_loss(struct mp sites)
{
    struct mp best = {.type = MP_END};
    mp_each(it, mp_get(sites, "masters"))
        if (mp_bool(mp_get(it.value, "answers"), false) && loss_is_later(it.value, best))
            best = it.value;
    return best;
}

static void put_leading(struct mp sites, const struct time_zone *zone, struct buf *out)
{
    buf_auto struct buf line = BUF_INIT;
    struct mp takeover = mp_get(sites, "takeover"), loser = sites_find_loss(sites);
    buf_printf(&line, "Site %.*s leads", STR_ARGS(mp_str(mp_get(sites, "leading"))));
    if (takeover.type == MP_MAP) {
        buf_printf(&line, " since a %.*s by %.*s at ", STR_ARGS(mp_str(mp_get(takeover, "kind"))),
                   STR_ARGS(mp_str(mp_get(takeover, "user"))));
        put_local_text(zone, mp_str(mp_get(takeover, "time")), &line);
    }
    buf_putc(&line, '.');
    if (loser.type != MP_END)
        buf_printf(&line,
                   " Site %.*s keeps changes that were lost: 'logship log --lost' lists them.",
                   STR_ARGS(mp_str(mp_get(loser, "site"))));
    printable_put(buf_str(&line), out);
    buf_putc(out, '\n');
}

void sites_put_screen(struct mp sites, const struct time_zone *zone, bool colours, struct buf *out)
{
    static const char *const titles[] = {"SITE", "STATUS", "ROLE", "REVISION",
                                         "LAG",  "HOST",   "API"};
    struct grid g = {0};
    grid_titles(&g, titles, COUNT_OF(titles));
    mp_each(it, mp_get(sites, "masters")) put_site_master(&g, it.value);
    grid_write(&g, colours, out);
    grid_free(&g);
    buf_putc(out, '\n');
    put_leading(sites, zone, out);
}
