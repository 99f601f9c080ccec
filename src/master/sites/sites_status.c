/* Describes the sites for /logship/status, /logship/sites and /metrics, and this master's health for them.
 *
 * Every master in the view either has a current report, whose problems are repeated here, or is a problem itself. */
#include "master/sites/sites_internal.h"

#include "api/server/advice.h"
#include "api/server/cluster_health.h"
#include "base/metric_text.h"
#include "proto/scalar/timefmt.h"

enum {
    /* A master that is silent or behind for this long needs repair. Both are longer than a change of role takes. */
    PROBLEM_SILENT_MS = 10 * 1000,
    PROBLEM_LAG_MS = 30 * 1000,
    PROBLEMS_PERIOD_MS = 250,
};

/* What this master knows about one master in the view, including itself. */
struct standing {
    const struct site_master *at;
    struct site_report report;
    bool is_self, is_heard, answers, shares_branch;
    uint64_t silent_ms, lag_ms;
    const char *why_silent;
};

/* Voters know each other through Raft instead of through reports. */
static bool standing_of_voter(struct sites *s, struct standing *out)
{
    struct core *core = s->core;
    const struct quorum_status q = quorum_status(core->quorum);
    for (uint64_t slot = 1; !core->follows && slot <= core->members.count; slot++) {
        const struct member *m = members_get(&core->members, slot);
        if (!m || !m->up || !m->known || strcmp(m->peer_status.api_address, out->at->api) != 0)
            continue;
        const struct site_peer *p = site_peer_find(s, out->at->api);
        out->report = (struct site_report){.leads = q.leader_id == slot,
                                           .serves = !m->peer_status.not_serving,
                                           .revision = m->peer_status.revision,
                                           .erased = m->peer_status.erased,
                                           .loss = p ? p->report.loss : (struct site_loss){0}};
        memcpy(out->report.host, m->peer_status.host, sizeof out->report.host);
        memcpy(out->report.build, m->peer_status.build, sizeof out->report.build);
        memcpy(out->report.installed, m->peer_status.installed, sizeof out->report.installed);
        out->silent_ms = core_now_ms(core) - m->heard_ms;
        out->answers = out->silent_ms < MASTER_SILENT_MS;
        return out->is_heard = out->shares_branch = true;
    }
    return false;
}

static void standing_of(struct sites *s, const struct site_master *at, struct standing *out)
{
    const struct site_peer *p = site_peer_find(s, at->api);
    *out = (struct standing){.at = at, .why_silent = ""};
    if (!p) {
        sites_describe(s, &out->report);
        out->is_self = out->is_heard = out->answers = out->shares_branch = true;
        out->lag_ms = out->report.lag_ms;
        return;
    }
    if (standing_of_voter(s, out)) return;
    out->report = p->report;
    out->is_heard = p->heard_ms != 0;
    if (!out->is_heard || !site_master_follows(&s->file.view, at))
        out->report.follows = site_master_follows(&s->file.view, at);
    out->answers = site_peer_is_live(s, p);
    out->shares_branch = site_peer_shares_branch(s, p);
    out->silent_ms = core_now_ms(s->core) - (p->heard_ms ? p->heard_ms : p->known_ms);
    out->why_silent = p->why_failed;
    out->lag_ms = p->report.lag_ms + (out->answers ? 0 : out->silent_ms);
    /* A standby master with this master's last entry is not behind it, however long ago it last asked. */
    if (out->answers && out->shares_branch && p->report.index >= sites_last_index(s) &&
        sites_own_lag_ms(s) < out->lag_ms)
        out->lag_ms = sites_own_lag_ms(s);
}

static bool lag_is_known(const struct standing *m)
{
    return m->is_heard && m->report.follows && m->lag_ms / 1000 < SITE_LAG_UNKNOWN_S;
}

static void add_master(struct record_list *list, const struct standing *m)
{
    const struct site_report *r = &m->report;
    const char *role = r->follows ? "follower" : r->leads && m->answers ? "leader" : "voter";
    record_list_add_json(
        list,
        RECORD(FIELD_TEXT("site", m->at->site), FIELD_TEXT("apiAddress", m->at->api),
               OMIT_EMPTY(FIELD_TEXT("host", r->host)), FIELD_TEXT("role", role),
               OMIT_EMPTY(FIELD_BOOL("self", m->is_self)), FIELD_BOOL("answers", m->answers),
               FIELD_BOOL("serves", m->answers && r->serves),
               FIELD_BOOL("sameBranch", m->shares_branch),
               FIELD_DECIMAL("silentSeconds", (double)m->silent_ms / 1000, 3),
               FIELD_IF(lag_is_known(m), FIELD_DECIMAL("lagSeconds", (double)m->lag_ms / 1000, 3)),
               FIELD_IF(m->is_heard, FIELD_GROUP(FIELD_UINT("revision", r->revision),
                                                 FIELD_UINT("erased", r->erased),
                                                 FIELD_TEXT("build", r->build))),
               OMIT_EMPTY(FIELD_TEXT("installed", r->installed)),
               FIELD_IF(r->loss.branch, FIELD_STRUCT("lost", &site_loss_layout, &r->loss))));
}

void sites_put_json(struct sites *s, bool with_view, struct buf *json)
{
    const struct site_view *v = &s->file.view;
    const struct site_branch *b = site_view_branch(v);
    const struct world *w = s->core->world;
    record_list_auto struct record_list masters = {0};
    struct standing m;
    for (unsigned i = 0; i < v->master_count; i++) {
        standing_of(s, &v->masters[i], &m);
        add_master(&masters, &m);
    }
    record_write_json(
        json,
        RECORD(
            FIELD_TEXT("self", sites_own_site(s)), FIELD_TEXT("leading", b->site),
            FIELD_BOOL("follows", s->core->follows),
            FIELD_IF(s->core->follows,
                     FIELD_DECIMAL("lagSeconds", (double)sites_own_lag_ms(s) / 1000, 3)),
            FIELD_IF(s->core->follows,
                     FIELD_BOOL("knowsLeadingHealth", sites_leading_report(s) != NULL)),
            FIELD_UINT("revision", w->revision),
            OMIT_EMPTY(FIELD_TIME_MS("lastChange", w->time_ms)),
            FIELD_UINT("generation", v->generation),
            FIELD_IF(v->generation,
                     FIELD_MAP("takeover", FIELD_TEXT("kind", b->skips_to ? "promotion" : "switch"),
                               FIELD_TEXT("user", b->user), FIELD_TIME_MS("time", b->time_ms),
                               FIELD_UINT("afterRevision", b->fork.revision))),
            FIELD_IF(s->rival, FIELD_TEXT("rival", site_view_branch(s->rival)->site)),
            FIELD_LIST("masters", &masters),
            FIELD_IF(with_view, FIELD_STRUCT("view", &site_view_layout, v))));
}

void sites_put_metrics(struct sites *s, struct buf *out)
{
    const struct site_view *v = sites_view(s);
    struct standing m;
    if (!v->origin) return;
    metric_put(out, "logship_site_follows", "gauge", "1 if this is a standby master.",
               s->core->follows);
    metric_begin(out, "logship_follower_lag_seconds", "gauge",
                 "How far each standby master may be behind the leading site.");
    for (unsigned i = 0; i < v->master_count; i++) {
        standing_of(s, &v->masters[i], &m);
        if (m.report.follows)
            buf_printf(out, "logship_follower_lag_seconds{site=\"%s\",follower=\"%s\"} %.3f\n",
                       m.at->site, m.at->api, (double)m.lag_ms / 1000);
    }
}

/* --- Reports of health --- */

void sites_describe_health(struct sites *s, struct site_report *r)
{
    struct core *core = s->core;
    buf_auto struct buf lines = BUF_INIT;
    if (core->follows) {
        health_problems_put(&core->health_problems, &lines);
        site_problems_fit(buf_str(&lines), r->problems);
    }
    if (core->follows || r->follows) return;
    if (core_now_ms(core) >= s->problems_due_ms) {
        s->hooks->put_voter_problems(core, &lines);
        site_problems_fit(buf_str(&lines), s->problems);
        s->problems_due_ms = core_now_ms(core) + PROBLEMS_PERIOD_MS;
    }
    memcpy(r->problems, s->problems, strlen(s->problems) + 1);
    r->covers_voters = true;
    r->backups = core->members.own.backups;
    r->awaited_nodes = members_awaited_nodes(&core->members, quorum_status(core->quorum).leader_id);
}

const struct site_report *sites_leading_report(const struct sites *s)
{
    const struct site_report *best = NULL;
    for (unsigned i = 0; s && s->core->follows && i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        const struct site_report *r = &p->report;
        if (r->covers_voters && site_peer_is_live(s, p) && site_peer_shares_branch(s, p) &&
            (!best || r->leads + r->has_leader > best->leads + best->has_leader))
            best = r;
    }
    return best;
}

/* A restored cluster has forgotten its sites, but a site that still leads keeps calling the addresses that it knows. */
void sites_hear_stranger(struct sites *s, const struct site_report *r)
{
    if (!r->leads || r->origin == s->file.view.origin || !quorum_status(s->core->quorum).leads)
        return;
    s->other_copy_ms = core_now_ms(s->core);
    health_problem_set(&s->core->health_problems, HEALTH_OTHER_COPY, HEALTH_NOTICE,
                       ADVICE(ADVICE_STOP_ONE_COPY),
                       "there are two leaders: %s leads another copy of this cluster", r->at.api);
}

void sites_status_tick(struct sites *s)
{
    if (core_now_ms(s->core) - s->other_copy_ms >= PROBLEM_SILENT_MS)
        health_problem_clear(&s->core->health_problems, HEALTH_OTHER_COPY);
}

/* --- Problems --- */

static void put_reported(const char *name, const struct site_report *r, struct buf *lines)
{
    for (struct str rest = str_of(r->problems), line; str_split(&rest, '\n', &line);)
        if (line.n) advice_put_problem(lines, NULL, "%s: %.*s", name, STR_ARGS(line));
}

static void put_silent(const struct standing *m, const char *name, struct buf *lines)
{
    buf_auto struct buf detail = BUF_INIT;
    const struct advice repair = {.id = m->report.follows ? ADVICE_START_STANDBY
                                                          : ADVICE_REACH_MASTER,
                                  .subject = m->at->api};
    time_put_age((int64_t)(m->silent_ms / 1000), &detail);
    if (*m->why_silent) buf_printf(&detail, " (%s)", m->why_silent);
    advice_put_problem(lines, m->silent_ms >= PROBLEM_SILENT_MS ? &repair : NULL,
                       "%s has not answered for %s, so its health is unknown", name, detail.data);
}

static void put_other_branch(const struct sites *s, const struct standing *m, const char *name,
                             struct buf *lines)
{
    if (s->rival && m->report.branch == site_view_branch(s->rival)->id) return;
    if (m->report.leads && m->report.origin != s->file.view.origin &&
        (!s->core->follows || sites_leading_report(s)))
        advice_put_problem(lines, ADVICE(ADVICE_STOP_ONE_COPY),
                           "there are two leaders: %s leads a restored copy of this cluster", name);
    else
        advice_put_problem(
            lines, NULL,
            "%s has a log that diverges from this master's. After a switch or promotion, this ends "
            "within seconds. Otherwise, run 'logship status' on its machine",
            name);
}

static void put_standby_problems(struct sites *s, const struct standing *m, const char *name,
                                 struct buf *lines)
{
    buf_auto struct buf age = BUF_INIT;
    if (!m->is_self) put_reported(name, &m->report, lines);
    if (m->shares_branch && strcmp(m->at->site, site_view_branch(&s->file.view)->site) == 0 &&
        !site_view_find_founder(&s->file.view, m->report.at.key))
        advice_put_problem(
            lines, NULL,
            "%s was unreachable when its site took over, so it does not vote. Run 'logship token "
            "create --master', and then the printed command on its machine",
            name);
    if (m->is_self || !m->report.serves || m->lag_ms < sites_own_lag_ms(s) + PROBLEM_LAG_MS) return;
    time_put_age((int64_t)(m->lag_ms / 1000), &age);
    advice_put_problem(lines, NULL,
                       "%s is %s behind. Check its disk and the network between the sites", name,
                       lag_is_known(m) ? age.data : "far");
}

static void put_master_problems(struct sites *s, struct standing *m, struct buf *lines)
{
    bool is_listed_voter =
        !m->report.follows && strcmp(m->at->site, site_view_branch(&s->file.view)->site) == 0;
    if (is_listed_voter && !s->core->follows)
        return; /* api/server/cluster_health.c reports the other voters. */
    if (!m->answers) m->report.follows = !is_listed_voter;
    mem_auto char *name =
        mem_printf("%s %s of site %s", m->report.follows ? "standby master" : "master", m->at->api,
                   m->at->site);
    if (!m->answers) {
        put_silent(m, name, lines);
        return;
    }
    size_t start = lines->len;
    if (m->report.follows) put_standby_problems(s, m, name, lines);
    if (!m->shares_branch)
        put_other_branch(s, m, name, lines);
    else if (!m->is_self && lines->len == start &&
             (!m->report.serves || (is_listed_voter && !m->report.has_leader)))
        advice_put_problem(lines, NULL, "%s %s. Run 'logship status' on its machine", name,
                           m->report.serves ? "knows no leader" : "serves no clients");
}

/* One voter speaks for all, so that each of their problems appears once. */
static void put_leading_problems(const struct sites *s, struct buf *lines)
{
    const struct site_report *r = sites_leading_report(s);
    if (!r) return;
    mem_auto char *name = mem_printf("master %s of site %s reports", r->at.api,
                                     site_view_branch(&s->file.view)->site);
    put_reported(name, r, lines);
}

/* Returns a master that answers but belongs to a cluster that was restored since this standby master began. */
static const struct site_peer *find_restored(const struct sites *s)
{
    for (unsigned i = 0; i < s->peer_count; i++)
        if (site_peer_is_live(s, &s->peers[i]) && s->peers[i].report.has_leader &&
            s->peers[i].report.origin != s->file.view.origin)
            return &s->peers[i];
    return NULL;
}

static bool leading_site_answers(const struct sites *s)
{
    for (unsigned i = 0; i < s->peer_count; i++)
        if (!site_master_follows(&s->file.view, &s->peers[i].at) &&
            site_peer_is_live(s, &s->peers[i]))
            return true;
    return false;
}

static void put_own_problem(struct sites *s, struct buf *lines)
{
    buf_auto struct buf age = BUF_INIT;
    const struct site_peer *restored = find_restored(s);
    uint64_t lag_ms = sites_own_lag_ms(s);
    if (!sites_own_site(s)[0]) {
        advice_put_problem(lines, ADVICE(ADVICE_FOLLOW_AGAIN),
                           "this standby master was removed from the cluster's sites, and has "
                           "stopped replicating");
    } else if (lag_ms < (leading_site_answers(s) ? PROBLEM_SILENT_MS : SITE_SILENT_MS) ||
               !s->file.has_copy) {
        return;
    } else if (restored) {
        advice_put_problem(
            lines, ADVICE(ADVICE_FOLLOW_AGAIN),
            "%s was restored from a backup, so this standby master has stopped replicating",
            restored->at.api);
    } else {
        time_put_age((int64_t)(lag_ms / 1000), &age);
        advice_put_problem(lines, ADVICE(ADVICE_PROMOTE),
                           "this standby master may lack the changes of the last %s at site %s",
                           age.data, site_view_branch(&s->file.view)->site);
    }
}

void sites_put_problems(struct sites *s, struct buf *lines)
{
    const struct site_view *v = &s->file.view;
    struct standing m;
    site_peers_put_rivalry(s, lines);
    site_fitness_put_problems(s, lines);
    if (s->is_leaving)
        advice_put_problem(
            lines, NULL,
            "site %s has taken over, so this master is restarting in its new role; wait for it",
            site_view_branch(v)->site);
    if (s->core->follows) put_own_problem(s, lines);
    put_leading_problems(s, lines);
    for (unsigned i = 0; i < v->master_count; i++) {
        standing_of(s, &v->masters[i], &m);
        put_master_problems(s, &m, lines);
    }
}

const char *sites_find_outdated_standby(const struct sites *s, uint64_t revision)
{
    struct site_report own;
    if (s && s->peer_count) sites_describe((struct sites *)s, &own);
    for (unsigned i = 0; s && i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        if (site_master_follows(&s->file.view, &p->at) &&
            (!site_peer_is_live(s, p) || !digest_equal(&p->report.active_keys, &own.active_keys) ||
             p->report.revision < revision))
            return p->at.api;
    }
    return NULL;
}
