#include "cli/status/status_text.h"

#include "api/server/advice.h"
#include "base/mem.h"
#include "base/printable.h"
#include "cli/status/status_versions.h"
#include "proto/scalar/timefmt.h"
#include "setup/sites/sites_text.h"
#include "terminal/grid.h"
#include "terminal/local_time.h"

static double number_at(struct mp map, const char *path)
{
    struct mp v = mp_path(map, path);
    return v.type == MP_DOUBLE ? v.d : (double)mp_i64(v, 0);
}

/* Older masters report only whether a master is connected ("up"), and not whether it responds ("answers"). */
static bool is_up(struct mp master)
{
    return mp_bool(mp_get(master, "answers"), mp_bool(mp_get(master, "up"), false));
}

static void put_problem(struct str sentence, const struct time_zone *zone, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    put_local_sentence(zone, sentence, &text);
    buf_puts(out, "- ");
    printable_put(buf_str(&text), out);
    buf_putc(out, '\n');
}

/* Appends a problem from a line that advice_put_problem has written, and frees the line. */
static void put_own_problem(struct buf *line, const struct time_zone *zone, struct buf *out)
{
    put_problem((struct str){line->data, line->len - 1}, zone, out);
    buf_free(line);
}

/* Returns false for an older master, which does not report the problems of other masters. The caller must then look for
 * them itself, because an upgrade must not continue while a master is down. */
static bool reports_health(struct mp status)
{
    return mp_get(status, "nodes").type != MP_END;
}

/* An older master may show a master of another site as down, or as a second leader, without reporting a problem. */
static unsigned put_unready_site_masters(struct mp status, const struct time_zone *zone,
                                         struct buf *out)
{
    unsigned count = 0;
    struct buf line = BUF_INIT;
    mp_each(it, mp_path(status, "sites.masters")) {
        if (sites_master_is_ready(it.value)) continue;
        advice_put_problem(&line, NULL, "master %.*s of site %.*s is not ready",
                           STR_ARGS(mp_str(mp_get(it.value, "apiAddress"))),
                           STR_ARGS(mp_str(mp_get(it.value, "site"))));
        put_own_problem(&line, zone, out);
        count++;
    }
    return count;
}

/* Appends a line for each problem, and returns the number of problems. */
static unsigned put_problems(struct mp status, const struct time_zone *zone, struct buf *out)
{
    unsigned count = 0;
    struct buf line = BUF_INIT;
    for (struct mp_iter it = mp_items(mp_get(status, "concerns")); mp_iter_next(&it); count++)
        put_problem(mp_str(it.value), zone, out);
    if (mp_get(status, "concerns").type != MP_ARRAY) {
        put_problem(STR("the response has no list of problems, so the cluster's health is unknown"),
                    zone, out);
        count++;
    }
    if (reports_health(status)) return count ? count : put_unready_site_masters(status, zone, out);
    mp_each(it, mp_get(status, "masters")) {
        if (is_up(it.value)) continue;
        advice_put_problem(&line, ADVICE(ADVICE_START_MASTER), "%.*s is down",
                           STR_ARGS(mp_str(mp_get(it.value, "name"))));
        put_own_problem(&line, zone, out);
        count++;
    }
    if (mp_str(mp_get(status, "leader")).n) return count;
    put_problem(STR("there is no leader. A majority of the masters must be running"), zone, out);
    return count + 1;
}

bool status_lacks_majority(struct mp status)
{
    struct mp masters = mp_get(status, "masters");
    unsigned up = 0;
    mp_each(it, masters) up += is_up(it.value);
    return masters.count && up <= masters.count / 2;
}

bool status_is_good(struct mp status)
{
    buf_auto struct buf problems = BUF_INIT;
    return !put_problems(status, NULL, &problems);
}

static void put_state(struct grid *g, struct mp master)
{
    bool answers = is_up(master), serves = mp_bool(mp_get(master, "serves"), answers);
    const char *state = !answers ? "Down" : serves ? "Ready" : "NotReady";
    grid_cell(g, answers && serves ? GRID_PLAIN : GRID_RED, str_of(state));
}

/* A master without data has revision 0. */
static void put_revision(struct grid *g, struct mp master)
{
    int64_t revision = mp_i64(mp_get(master, "revision"), 0);
    if (revision)
        grid_printf(g, GRID_PLAIN, "%lld", (long long)revision);
    else
        grid_cell(g, GRID_YELLOW, STR("<none>"));
}

static void put_clock(struct grid *g, struct mp master)
{
    enum { RIGHT_S = 2 };
    double ahead = number_at(master, "clockAheadSeconds");
    bool wrong = ahead > RIGHT_S || ahead < -RIGHT_S;
    if (!is_up(master))
        grid_cell(g, GRID_PLAIN, STR("<none>"));
    else
        grid_printf(g, wrong ? GRID_RED : GRID_PLAIN, "%+.1fs", ahead);
}

static void put_disk(struct grid *g, struct mp master)
{
    enum { LITTLE = 20 }; /* The percentage of free space at which the master itself warns. */
    double free = number_at(master, "disk.freeBytes"), size = number_at(master, "disk.sizeBytes");
    if (size <= 0) {
        grid_cell(g, GRID_PLAIN, STR("<unknown>"));
        return;
    }
    double percent = free * 100 / size;
    bool small = size < 1 << 30;
    grid_printf(g, percent <= LITTLE ? GRID_RED : GRID_PLAIN, "%.0f%% of %.*f%s", percent, !small,
                size / (small ? 1 << 20 : 1 << 30), small ? "Mi" : "Gi");
}

static void put_forecast(struct grid *g, struct mp master)
{
    enum { SOON_S = 14 * 24 * 3600 };
    int64_t full_s = mp_i64(mp_path(master, "disk.fullInSeconds"), 0);
    buf_auto struct buf text = BUF_INIT;
    if (full_s) time_put_age(full_s, &text);
    if (!full_s) buf_puts(&text, "<none>");
    grid_cell(g, full_s && full_s < SOON_S ? GRID_RED : GRID_PLAIN, buf_str(&text));
}

/* Adds the time until the master's certificate or its CA's certificate expires, whichever is sooner. */
static void put_certificate(struct grid *g, struct mp status, struct mp master)
{
    enum { SOON_S = 30 * 24 * 3600 };
    static const char *const fields[] = {"certificateExpires", "authorityExpires"};
    buf_auto struct buf text = BUF_INIT;
    int64_t now, least = INT64_MAX, us;
    if (!time_parse(mp_str(mp_get(status, "time")), &now)) now = 0;
    for (int i = 0; i < 2; i++)
        if (time_parse(mp_str(mp_get(master, fields[i])), &us) && us < least) least = us;
    int64_t left_s = (least - now) / 1000000;
    if (!now || least == INT64_MAX)
        buf_puts(&text, "<unknown>");
    else if (left_s <= 0)
        buf_puts(&text, "expired");
    else
        time_put_age(left_s, &text);
    grid_cell(g, now && left_s < SOON_S ? GRID_RED : GRID_PLAIN, buf_str(&text));
}

static void put_known(struct grid *g, struct mp master, const char *field)
{
    struct str text = mp_str(mp_get(master, field));
    grid_cell(g, GRID_PLAIN, text.n ? text : STR("<unknown>"));
}

/* With several sites, Raft's followers are called voters, as in the table of sites. */
static void put_master(struct grid *g, struct mp status, struct mp master)
{
    struct str name = mp_str(mp_get(master, "name"));
    grid_cell(g, GRID_PLAIN, name);
    put_state(g, master);
    const char *role = mp_get(status, "sites").type == MP_MAP ? "voter" : "follower";
    if (str_eq(name, mp_str(mp_get(status, "leader")))) role = "leader";
    grid_cell(g, GRID_PLAIN, str_of(is_up(master) ? role : "<none>"));
    put_revision(g, master);
    put_clock(g, master);
    put_disk(g, master);
    put_forecast(g, master);
    put_certificate(g, status, master);
    put_known(g, master, "host");
    put_known(g, master, "address");
    put_known(g, master, "build");
    grid_end_row(g);
}

static void put_masters(struct mp status, bool colours, struct buf *out)
{
    static const char *const titles[] = {"MASTER", "STATUS",    "ROLE",    "REVISION",
                                         "CLOCK",  "DISK FREE", "FULL IN", "CERTIFICATE",
                                         "HOST",   "ADDRESS",   "VERSION"};
    struct grid g = {0};
    grid_titles(&g, titles, COUNT_OF(titles));
    mp_each(it, mp_get(status, "masters")) put_master(&g, status, it.value);
    grid_write(&g, colours, out);
    grid_free(&g);
}

static void put_health_problems(struct mp status, bool is_detour, const struct time_zone *zone,
                                bool colours, struct buf *out)
{
    buf_auto struct buf problems = BUF_INIT;
    unsigned count = put_problems(status, zone, &problems);
    if (!count && is_detour) {
        put_problem(STR("this status is from a fallback master; see the warning"), zone, &problems);
        count++;
    }
    if (!count) {
        buf_puts(out, "All is well.\n");
        return;
    }
    buf_printf(out, "%s%u problem%s:%s\n", colours ? "\x1b[31m" : "", count, count > 1 ? "s" : "",
               colours ? "\x1b[0m" : "");
    buf_append(out, problems.data, problems.len);
}

/* Adds a line about the history of the master that was asked, once that master has compressed some of it. */
static void put_history(struct mp status, struct buf *out)
{
    enum { MIB = 1 << 20 };
    struct str self = mp_str(mp_get(status, "self"));
    if (!mp_bool(mp_path(status, "history.compressed"), false)) return;
    buf_printf(out, "The history of %.*s is compressed from %.0fMi to %.0fMi.\n", (int)self.n,
               self.p, number_at(status, "history.uncompressedBytes") / MIB,
               number_at(status, "history.diskBytes") / MIB);
}

static void put_age_of(struct mp status, const char *path, struct buf *out)
{
    int64_t age_s =
        time_parse_s(mp_str(mp_get(status, "time"))) - time_parse_s(mp_str(mp_path(status, path)));
    time_put_age(age_s > 0 ? age_s : 0, out);
}

/* A cluster without scheduled backups has no problem to report, because it may be backed up by other means. */
static void put_backups(struct mp status, struct buf *out)
{
    struct mp backups = mp_get(status, "backups");
    if (mp_is(mp_get(backups, "state"), "None") && mp_bool(mp_get(backups, "expected"), false))
        buf_puts(out, "No backups are scheduled; 'logship backup schedule' sets them up.\n");
    if (!mp_is(mp_get(backups, "state"), "Scheduled")) return;
    if (mp_get(backups, "verifiedTime").type == MP_END) {
        buf_puts(out, "No verified backup is known yet.\n");
        return;
    }
    buf_puts(out, "The last verified backup is ");
    put_age_of(status, "backups.verifiedTime", out);
    buf_puts(out, " old");
    if (mp_get(backups, "logCopiedTime").type != MP_END) {
        buf_puts(out, ", and the log was last copied ");
        put_age_of(status, "backups.logCopiedTime", out);
        buf_puts(out, " ago");
    }
    buf_puts(out, ".\n");
}

static void put_api_address(struct mp api, struct buf *out)
{
    struct str address = mp_str(mp_get(api, "address")), holder = mp_str(mp_get(api, "holder"));
    buf_auto struct buf line = BUF_INIT;
    if (!address.n) return;
    buf_printf(&line, "The API is at https://%.*s, ", STR_ARGS(address));
    if (mp_bool(mp_get(api, "floating"), false))
        buf_printf(&line, "which %.*s holds.", STR_ARGS(holder.n ? holder : STR("no master")));
    else
        buf_puts(&line, "a load balancer.");
    printable_put(buf_str(&line), out);
    buf_putc(out, '\n');
}

/* Nobody expects a single master to tolerate a failure. */
static void put_margin(struct mp quorum, struct buf *out)
{
    const long long voters = mp_i64(mp_get(quorum, "voters"), 0),
                    needed = mp_i64(mp_get(quorum, "needed"), 0),
                    available = mp_i64(mp_get(quorum, "available"), 0);
    if (voters < 2 || available > needed) return;
    buf_printf(out, "The quorum tolerates no further failure: it needs %lld of %lld masters",
               needed, voters);
    if (available < voters)
        buf_printf(out, ", and %lld %s up and could restart.\n", available,
                   available == 1 ? "is" : "are");
    else
        buf_puts(out, ". With a third master, it would tolerate one.\n");
}

static void put_elections(struct str elections, struct buf *out)
{
    if (!elections.n) return;
    printable_put(elections, out);
    buf_puts(out, ".\n");
}

static void put_unfinished_scrub(struct mp status, struct buf *out)
{
    if (mp_i64(mp_path(status, "scrub.rounds"), 1)) return;
    buf_puts(out, "The master that was asked has not finished a round of its check for damage "
                  "since it started.\n");
}

void status_put_screen(struct mp status, bool is_detour, const struct time_zone *zone, bool colours,
                       struct buf *out)
{
    struct mp sites = mp_get(status, "sites");
    /* A standby master has no quorum, so its own row would add little to the table of sites. */
    bool follows = mp_bool(mp_get(sites, "follows"), false);
    if (!follows) put_masters(status, colours, out);
    if (!follows && sites.type == MP_MAP) buf_putc(out, '\n');
    if (sites.type == MP_MAP) sites_put_screen(sites, zone, colours, out);
    int64_t nodes = mp_i64(mp_path(status, "nodes.count"), 0),
            ready = mp_i64(mp_path(status, "nodes.ready"), 0);
    if (mp_bool(mp_get(status, "recording"), false)) {
        buf_puts(out, "\nThis is a recording. For the health of the recorded cluster, run 'logship "
                      "past what-broke -A'.\n");
        put_history(status, out);
        put_health_problems(status, is_detour, zone, colours, out);
        return;
    }
    /* Without a leader, no change of a node can be written. */
    bool is_stale = !follows && !mp_str(mp_get(status, "leader")).n;
    if (!reports_health(status))
        buf_puts(out, "\n"
                      "The master that was asked runs an older version, which does not report "
                      "nodes, disks and certificates.\n");
    else
        buf_printf(out, "%s%s%lld of %lld nodes are ready.\n", sites.type == MP_MAP ? "" : "\n",
                   is_stale ? "Last known state: " : "", (long long)ready, (long long)nodes);
    put_margin(mp_get(status, "quorum"), out);
    status_put_versions(status, out);
    put_api_address(mp_get(status, "api"), out);
    put_elections(mp_str(mp_get(status, "elections")), out);
    put_history(status, out);
    put_unfinished_scrub(status, out);
    if (!follows || mp_bool(mp_get(sites, "knowsLeadingHealth"), false))
        put_backups(status, out);
    else
        buf_puts(out, "Not checked: the problems of the leading site's masters, the backups and "
                      "the cluster set. Run 'logship status' at that site.\n");
    put_health_problems(status, is_detour, zone, colours, out);
}
