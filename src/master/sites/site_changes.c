/* The changes that administrators make to the sites, and the leader's updates of the sites Secret. */
#include "master/sites/sites_internal.h"

#include "history/backup/single/restore.h"
#include "history/backup/single/revision_bound.h"

#include <inttypes.h>
#include <stdio.h>

#define DEFAULT_FIRST_SITE "site-1"

enum {
    UPDATE_MS = 1000,
    /* A switch stops all writes until the new site has caught up, so that site must not be further behind. */
    SWITCH_LAG_MS = 5000,
};

/* --- The next content of the Secret --- */

/* A voter that has been down since this master started has not told it its addresses. */
static bool voter_describe(struct sites *s, uint64_t slot, const struct site_view *old,
                           struct site_master *out)
{
    struct core *core = s->core;
    const struct quorum_seat seat = quorum_seat(core->quorum, slot);
    const struct member *other = members_get(&core->members, slot);
    const struct peer_status *status = other ? &other->peer_status : &core->members.own;
    if (!seat.member || (!other && slot != core->members.self)) return false;
    *out = (struct site_master){0};
    memcpy(out->api, status->api_address, sizeof out->api);
    memcpy(out->node, status->node_address, sizeof out->node);
    for (unsigned i = 0; !out->api[0] && i < old->master_count; i++)
        if (strcmp(old->masters[i].peer, seat.address) == 0) *out = old->masters[i];
    snprintf(out->peer, sizeof out->peer, "%s", seat.address);
    memcpy(out->site, site_view_branch(old)->site, sizeof out->site);
    out->key = 0;
    return out->api[0];
}

/* Lists the current voters first, which nodes then try first, and the standby masters with the keys that they
 * report. */
static void draft_masters(struct sites *s, struct site_view *v)
{
    mem_auto struct site_view *old = mem_copy(v, sizeof *v);
    struct site_master m;
    v->master_count = 0;
    for (uint64_t slot = 1; slot <= quorum_slots(s->core->quorum); slot++)
        if (voter_describe(s, slot, old, &m)) site_view_put_master(v, &m, NULL);
    for (unsigned i = 0; i < old->master_count; i++) {
        m = old->masters[i];
        const struct site_peer *p = site_peer_find(s, m.api);
        bool reports = p && site_peer_shares_branch(s, p) && p->report.follows;
        if (reports) m.key = p->report.at.key;
        if (site_master_follows(old, &m) && !site_view_find_master(v, m.api))
            site_view_put_master(v, &m, NULL);
    }
    if (v->last_id < quorum_last_id(s->core->quorum)) v->last_id = quorum_last_id(s->core->quorum);
}

/* After a switch, the Secret lacks the fork, and after a promotion it lacks the whole branch. */
static int draft_view(struct sites *s, struct site_view *out, struct error *err)
{
    const struct site_view *own = &s->file.view, *stored = s->stored;
    if (!own->origin && !stored)
        return error_set(err, E_NOTFOUND,
                         "this cluster has only one site. 'logship token create --standby' prints "
                         "the command that starts another");
    if (!own->origin)
        return error_set(err, E_BUSY, "this master is still reading the list of sites");
    bool is_stored =
        stored && !site_view_lacks_fork(stored) && site_view_compare(own, stored) == BRANCH_SAME;
    *out = is_stored ? *stored : *own;
    draft_masters(s, out);
    return 0;
}

static void secret_written(struct command *c, const struct result *r)
{
    struct sites *s = c->data;
    (void)r; /* The next update writes the Secret again if necessary. */
    s->is_writing = false;
}

static struct command *secret_command(struct sites *s, struct doc *body, const char *user)
{
    const struct object *old = sites_secret_find(s->core->world);
    struct command *c = command_new(old ? COMMAND_UPDATE : COMMAND_CREATE, kind_secret,
                                    istr_of(SITES_NAMESPACE), STR(SITES_SECRET), istr_of(user));
    c->body = body;
    c->revision = old ? old->revision : 0;
    s->is_writing = true;
    return c;
}

/* The first update after a promotion is the only trace that the promotion leaves among the changes, so it is recorded
 * under the name of the person who ran it. */
void site_changes_tick(struct sites *s)
{
    uint64_t now_ms = core_now_ms(s->core);
    if (!s->file.view.origin || !system_leads(s->core->system) || s->is_writing ||
        now_ms < s->update_due_ms)
        return;
    s->update_due_ms = now_ms + UPDATE_MS;
    mem_auto struct site_view *next = mem_new(struct site_view);
    if (draft_view(s, next, NULL)) return;
    struct doc *body = site_view_body(next), *old = s->stored ? site_view_body(s->stored) : NULL;
    bool is_current = doc_equal(body, old);
    doc_unref(old);
    if (is_current) {
        doc_unref(body);
        return;
    }
    bool is_new_branch = !s->stored || site_view_compare(next, s->stored) != BRANCH_SAME;
    const char *user = site_view_branch(next)->user;
    struct command *c = secret_command(s, body, is_new_branch && *user ? user : "system:apiserver");
    c->done = secret_written;
    c->data = s;
    system_send(s->core->system, c);
}

/* --- A new standby master --- */

static struct site_branch branch_new(struct sites *s, const char *site, const char *user)
{
    struct host *clock = &s->core->clock.host;
    struct site_branch b = {.id = site_random_id(s->core->host), .time_ms = clock->wall_ms(clock)};
    snprintf(b.site, sizeof b.site, "%s", site);
    snprintf(b.user, sizeof b.user, "%s", user);
    return b;
}

/* Other masters may have used IDs in entries that this one lacks, but never thousands. A report of many more would use
 * up the IDs for good, so it is ignored. */
static void skip_reported_ids(const struct sites *s, struct site_view *v)
{
    enum { AHEAD_MAX = 4096 };
    const uint64_t limit = v->last_id + AHEAD_MAX;
    for (unsigned i = 0; i < s->peer_count; i++) {
        uint64_t reported = s->peers[i].report.last_id;
        if (reported > v->last_id && reported <= limit) v->last_id = reported;
    }
}

static int draft_first_view(struct sites *s, const char *first_site, struct site_view *out,
                            struct error *err)
{
    struct core *core = s->core;
    const struct object *secret =
        world_get(core->world, kind_secret, istr_of(SITES_NAMESPACE), STR(SITES_SECRET));
    if (secret && !sites_secret_find(core->world))
        return error_set(
            err, E_CONFLICT,
            "the Secret " SITES_NAMESPACE "/" SITES_SECRET
            " is needed for the list of sites: use a different name for your own Secret");
    if (!level_has_feature(members_supported_level(&core->members), FEATURE_SITES))
        return error_set(err, E_CONFLICT,
                         "not all masters are known to support sites: upgrade them all, and check "
                         "that 'logship status' shows them connected");
    const struct site_branch first =
        branch_new(s, first_site ? first_site : DEFAULT_FIRST_SITE, "");
    site_view_begin(out, core->world->cluster, &first);
    draft_masters(s, out);
    return 0;
}

int sites_plan_standby(struct sites *s, const struct site_master *standby, const char *first_site,
                       struct doc **out, struct error *err)
{
    mem_auto struct site_view *v = mem_new(struct site_view);
    int rc = s->file.view.origin || s->stored ? draft_view(s, v, err)
                                              : draft_first_view(s, first_site, v, err);
    if (rc) return rc;
    const char *leading = site_view_branch(v)->site;
    const struct site_master *old = site_view_find_master(v, standby->api);
    if (first_site && strcmp(first_site, leading) != 0)
        return error_set(err, E_CONFLICT, "the leading site is called %s: omit --leading-site",
                         leading);
    if (strcmp(standby->site, leading) == 0)
        return error_set(err, E_CONFLICT,
                         "site %s is the leading site. Choose another --site, or add a master to "
                         "it with 'logship join'",
                         leading);
    if (old && !site_master_follows(v, old))
        return error_set(err, E_CONFLICT,
                         "%s is a master of the leading site. Remove it first with 'logship reset' "
                         "or 'logship master remove'",
                         old->api);
    if (!old && site_view_count_masters(v, standby->site) == MEMBER_SLOTS)
        return error_set(err, E_CONFLICT, "a site has at most %d masters", MEMBER_SLOTS);
    if (site_view_put_master(v, standby, err))
        return error_wrap(err, E_CONFLICT, "%s cannot become a standby master", standby->api);
    *out = site_view_body(v);
    return 0;
}

/* --- Switching and removing, on the leader --- */

static int check_founder(struct sites *s, const struct site_peer *p, struct error *err)
{
    const struct site_report *r = &p->report;
    struct site_report own;
    sites_describe(s, &own);
    if (!site_peer_is_live(s, p)) return error_set(err, E_CLOSED, "%s does not answer", p->at.api);
    if (!site_peer_shares_branch(s, p) || !r->follows || !r->serves)
        return error_set(err, E_CLOSED, "%s does not serve the current log", p->at.api);
    if (!digest_equal(&r->keys, &own.keys) && sites_guard(s, GUARD_SITE_KEYS))
        return error_set(err, E_CLOSED, "%s has different keys", p->at.api);
    if (site_fitness_check(p->at.api, r, err)) return E_CLOSED;
    if (r->lag_ms <= SWITCH_LAG_MS) return 0;
    return error_set(err, E_CLOSED, "%s is %" PRIu64 " s behind", p->at.api, r->lag_ms / 1000);
}

static int plan_switch(struct sites *s, struct site_change *c, struct site_view *v)
{
    const char *site = c->subject;
    unsigned listed = site_view_count_masters(v, site), ready = 0;
    const struct site_report *reports[SITE_MASTERS_MAX];
    struct error why = {0};
    if (strcmp(site, site_view_branch(v)->site) == 0)
        return error_set(&c->err, E_EXISTS, "site %s leads already", site);
    if (!listed)
        return error_set(&c->err, E_NOTFOUND, "there is no site %s: see 'logship site list'", site);
    if (system_require_feature(s->core->system, FEATURE_SITES, "switching sites", &c->err))
        return E_CONFLICT;
    c->branch = branch_new(s, site, c->user);
    skip_reported_ids(s, v);
    site_view_add_branch(v, &c->branch);
    for (unsigned i = 0; i < v->master_count; i++) {
        const struct site_master *m = &v->masters[i];
        const struct site_peer *p = site_peer_find(s, m->api);
        if (strcmp(m->site, site) != 0) continue;
        if (!m->key || !p || site_view_find_founder(v, m->key)) {
            error_set(&why, E_CLOSED, "%s has never answered", m->api);
            continue;
        }
        site_view_add_founder(v, m->key, m->peer);
        if (check_founder(s, p, &why)) continue;
        reports[ready++] = &p->report;
        uint64_t age_ms = core_now_ms(s->core) - p->heard_ms + p->report.fitness.checked_ms;
        if (age_ms > c->checked_ms) c->checked_ms = age_ms;
    }
    c->founders = v->founder_count;
    if (ready <= listed / 2)
        return error_set(&c->err, E_BUSY,
                         "only %u of the %u masters of site %s could take over: %s", ready, listed,
                         site, why.text);
    int rc = site_fitness_check_links(reports, ready, listed, &c->err);
    return rc ? error_wrap(&c->err, rc, "site %s cannot take over", site) : 0;
}

static int plan_removal(struct site_change *c, struct site_view *v)
{
    unsigned before = v->master_count;
    for (unsigned i = v->master_count; i-- > 0;) {
        const struct site_master *m = &v->masters[i];
        if (strcmp(m->site, c->subject) != 0 && strcmp(m->api, c->subject) != 0) continue;
        if (!site_master_follows(v, m))
            return error_set(&c->err, E_CONFLICT,
                             "%s is a master of the leading site. Run 'logship site switch' first, "
                             "or remove a single master with 'logship master remove'",
                             m->api);
        site_view_remove_master(v, i);
    }
    if (v->master_count < before) return 0;
    return error_set(&c->err, E_NOTFOUND,
                     "%s is neither a site nor a standby master's address: see 'logship site list'",
                     c->subject);
}

struct site_writing {
    struct sites *sites;
    struct site_change *change;
};

static void change_written(struct command *command, const struct result *r)
{
    mem_auto struct site_writing *w = command->data;
    w->sites->is_writing = false;
    if (r->http >= 300)
        error_set(&w->change->err,
                  r->http == 504   ? E_UNKNOWN
                  : r->http == 507 ? E_FULL
                                   : E_BUSY,
                  "%s", r->message);
    w->change->done(w->change);
}

/* Returns true if the change is being committed, and `done` is called later. */
static bool change_on_leader(struct sites *s, struct site_change *c)
{
    mem_auto struct site_view *v = mem_new(struct site_view);
    int rc = !system_leads(s->core->system)
                 ? error_set(&c->err, E_BUSY, "this master is not the leader")
             : s->is_writing ? error_set(&c->err, E_BUSY, "the list of sites is being changed")
                             : draft_view(s, v, &c->err);
    if (!rc) rc = c->verb == SITE_SWITCH ? plan_switch(s, c, v) : plan_removal(c, v);
    if (rc || c->dry_run) return false;
    struct command *command = secret_command(s, site_view_body(v), c->user);
    command->done = change_written;
    command->data = mem_copy(&(struct site_writing){s, c}, sizeof(struct site_writing));
    system_send(s->core->system, command);
    return true;
}

/* --- Promoting, on a standby master --- */

static int check_own_copy(struct sites *s, struct error *err)
{
    struct core *core = s->core;
    const char *reason = health_not_serving_reason(&core->health_problems);
    if (!core->follows)
        return error_set(err, E_EXISTS,
                         "this is a master of the leading site. Run the command on "
                         "a master of the site that is to take over");
    if (s->is_leaving) return error_set(err, E_BUSY, "this master is changing its role");
    if (!sites_own_site(s)[0])
        return error_set(err, E_CONFLICT,
                         "this master was removed from the cluster's sites. To make an independent "
                         "cluster of its data, use 'logship init --restore'");
    if (sites_guard(s, GUARD_SITE_KEYS) && (reason || s->copy.has_other_keys))
        return error_set(err, E_CONFLICT, "this master cannot take over, so try another one: %s",
                         reason ? reason : "it has different keys than the leading site");
    const struct object *erased = restore_find_erased(core->world);
    if (!erased) return 0;
    return error_set(err, E_CONFLICT,
                     "this master was catching up, and has only an erased version of %s %.*s. "
                     "Restore a backup instead",
                     erased->id->kind->kind, STR_ARGS(object_name(erased)));
}

/* A standby master that hears of a current state, even through other standby masters, has no reason to take over. It
 * also first collects the entries that any other master has beyond its own, including surviving masters of the leading
 * site. */
static int check_others(struct sites *s, struct error *err)
{
    const struct site_view *v = &s->file.view;
    const char *leading = site_view_branch(v)->site;
    unsigned voters = 0;
    bool is_current = sites_own_lag_ms(s) < SITE_SILENT_MS, is_behind = s->copy.delivery != NULL;
    if (sites_was_paused(s))
        return error_set(err, E_BUSY, "this master was paused, and is trying to reach the others");
    for (unsigned i = 0; i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        if (!p->heard_ms && !p->failed_ms)
            return error_set(err, E_BUSY, "this master is still trying to reach %s", p->at.api);
        if (!site_peer_is_live(s, p) || !site_peer_shares_branch(s, p)) continue;
        voters += !p->report.follows;
        is_current |= p->report.lag_ms < SITE_SILENT_MS;
        is_behind |= p->report.index > s->copy.index && !p->why_failed[0];
    }
    if (!is_current && voters > site_view_count_masters(v, leading) / 2)
        return error_set(err, E_BUSY,
                         "site %s is still running, but has no leader: 'logship status' there says "
                         "why. To take over from it instead, stop its masters first",
                         leading);
    if (is_current)
        return error_set(err, E_BUSY,
                         "site %s is still running, so 'logship site switch' can take over from it "
                         "without losing anything. If it runs but cannot do that, stop its masters",
                         leading);
    return is_behind ? error_set(err, E_BUSY, "this master is copying the last entries") : 0;
}

/* If a majority of the site answers, its other masters can join the quorum when they return. */
static void add_promoted_founders(struct sites *s, struct site_view *v)
{
    const char *site = site_view_branch(v)->site;
    struct site_master found[SITE_MASTERS_MAX];
    bool is_live[SITE_MASTERS_MAX];
    unsigned count = 0, live = 1;
    for (unsigned i = 0; i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        if (strcmp(p->at.site, site) != 0) continue;
        found[count] = p->at;
        if (p->heard_ms) found[count].key = p->report.at.key;
        /* Without a key, the new leader would take a master that is no founder for a removed voter. */
        if (!p->at.key) site_view_put_master(v, &found[count], NULL);
        is_live[count] = site_peer_is_live(s, p) && site_peer_shares_branch(s, p) &&
                         p->report.follows && p->report.serves;
        live += is_live[count++];
    }
    skip_reported_ids(s, v);
    if (s->file.id > v->last_id) v->last_id = s->file.id;
    site_view_add_founder(v, s->file.key, site_view_find_master(v, sites_own_api(s))->peer);
    for (unsigned i = 0; i < count; i++)
        if (found[i].key && !site_view_find_founder(v, found[i].key) &&
            (is_live[i] || live > (count + 1) / 2))
            site_view_add_founder(v, found[i].key, found[i].peer);
}

/* A standby master that is behind may lack an earlier promotion's skip, although nodes and watchers have seen it.
 *
 * Two sites that are promoted at once can arrive at the same bound. A random distance keeps their revisions apart, so
 * that a watch from the one that yields does not resume on the other. The clock overtakes it within 17 seconds. */
static uint64_t revision_after_promotion(const struct sites *s, const struct site_branch *next)
{
    enum { SPREAD = 1 << 24 };
    const int64_t now_ms = next->time_ms;
    const struct world *w = s->core->world;
    const struct site_view *v = &s->file.view;
    uint64_t highest = revision_bound((struct revision_sample){w->revision, w->time_ms}, now_ms);
    for (const struct site_branch *b = v->branches; b < v->branches + v->branch_count; b++) {
        uint64_t known = b->skips_to ? b->skips_to : b->fork.revision;
        uint64_t bound = revision_bound((struct revision_sample){known, b->time_ms}, now_ms);
        if (known > w->revision && bound > highest) highest = bound;
    }
    return highest + next->id % SPREAD;
}

/* A promotion is the last resort, so what would refuse a switch only causes a warning. */
static void warn_of_obstacles(struct sites *s, const struct site_view *v, struct error *warning)
{
    struct site_report own;
    const struct site_report *reports[SITE_MASTERS_MAX + 1] = {&own};
    unsigned count = 1;
    sites_describe(s, &own);
    for (const struct site_peer *p = s->peers; p < s->peers + s->peer_count; p++)
        if (site_peer_is_live(s, p) && site_view_find_founder(v, p->report.at.key))
            reports[count++] = &p->report;
    int rc = site_fitness_check_links(reports, count, v->founder_count, warning);
    for (unsigned i = 0; !rc && i < count; i++)
        rc = site_fitness_check(reports[i]->at.api, reports[i], warning);
}

static void promote(struct sites *s, struct site_change *c)
{
    const struct world *w = s->core->world;
    if (check_own_copy(s, &c->err) || check_others(s, &c->err)) return;
    mem_auto struct site_view *v = mem_copy(&s->file.view, sizeof *v);
    c->branch = branch_new(s, sites_own_site(s), c->user);
    c->branch.fork =
        (struct site_fork){s->copy.index, store_bounds(s->core->store).last_term, w->revision};
    c->branch.skips_to =
        sites_guard(s, GUARD_SITE_SKIP) ? revision_after_promotion(s, &c->branch) : w->revision + 1;
    site_view_add_branch(v, &c->branch);
    add_promoted_founders(s, v);
    c->founders = v->founder_count;
    warn_of_obstacles(s, v, &c->warning);
    if (c->dry_run) return;
    /* Nobody may hear of the branch unless this master remembers it after a crash. */
    mem_auto struct site_file *next = mem_copy(&s->file, sizeof *next);
    next->view = *v;
    /* A failed save may still have replaced the file, and the log must not grow past the fork that it then names. */
    if (site_file_save(s->options->dir, next, &c->err))
        sites_save(s);
    else
        sites_follow(s, v, c->branch.fork);
}

static void yield(struct sites *s, struct site_change *c)
{
    if (!s->rival || s->is_leaving) {
        error_set(&c->err, E_NOTFOUND,
                  "this master knows of no other site that was promoted as well");
        return;
    }
    mem_auto struct site_view *rival = mem_copy(s->rival, sizeof *rival);
    c->branch = *site_view_branch(rival);
    c->branch.fork = site_view_find_fork(&s->file.view, rival);
    if (!c->dry_run) sites_follow(s, rival, c->branch.fork);
}

void sites_change(struct sites *s, struct site_change *c)
{
    s->hooks->fold_deferred(s->core);
    if (c->verb == SITE_PROMOTE)
        promote(s, c);
    else if (c->verb == SITE_YIELD)
        yield(s, c);
    else if (change_on_leader(s, c))
        return;
    c->done(c);
}
