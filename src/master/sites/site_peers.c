/* Exchanges reports and views with the masters of other sites.
 *
 * A standby master calls every other master once a second. A voter calls a standby master only after that has been
 * silent, so that standby masters behind NAT work too, and so that a voter still learns of a promotion if only its own
 * calls get through. */
#include "master/sites/sites_internal.h"

#include "api/server/advice.h"
#include "base/trace.h"
#include "store/room.h"

#include <stdio.h>

enum {
    CALL_PERIOD_MS = 1000,
    VOTER_CALLS_AFTER_MS = 1500,
    LOSS_PERIOD_MS = 10 * 1000,
    CALL_TIMEOUT_MS = 3000,
    OUT_OF_TOUCH_MS = 4000, /* This is longer than a change of role usually takes. */
    /* The pause after the first failure. It is short because masters start again whenever their role changes. */
    FIRST_RETRY_MS = 200,
    /* A standby master that has caught up asks at most this often, so that a busy source sends many entries at once. */
    ASK_PERIOD_MS = 10,
};

struct site_peer *site_peer_find(struct sites *s, const char *api)
{
    for (unsigned i = 0; i < s->peer_count; i++)
        if (strcmp(s->peers[i].at.api, api) == 0) return &s->peers[i];
    return NULL;
}

/* A rival branch is over once all masters that were on it have yielded or were removed. */
static void forget_abandoned_rival(struct sites *s)
{
    if (!s->rival) return;
    for (unsigned i = 0; i < s->peer_count; i++)
        if (s->peers[i].report.branch == site_view_branch(s->rival)->id) return;
    mem_free(s->rival);
    s->rival = NULL;
}

void site_peers_refresh(struct sites *s)
{
    const struct site_view *v = &s->file.view;
    mem_auto struct site_peer *peers = mem_zalloc(sizeof s->peers);
    unsigned count = 0;
    for (unsigned i = 0; i < v->master_count; i++) {
        const struct site_peer *old = site_peer_find(s, v->masters[i].api);
        if (strcmp(v->masters[i].api, sites_own_api(s)) == 0) continue;
        peers[count] =
            old ? *old : (struct site_peer){.known_ms = core_now_ms(s->core), .needs_news = true};
        peers[count++].at = v->masters[i];
    }
    memcpy(s->peers, peers, sizeof s->peers);
    s->peer_count = count;
    forget_abandoned_rival(s);
}

bool site_peer_is_live(const struct sites *s, const struct site_peer *p)
{
    return p->heard_ms && core_now_ms(s->core) - p->heard_ms < SITE_SILENT_MS;
}

bool site_peer_shares_branch(const struct sites *s, const struct site_peer *p)
{
    return p->heard_ms && p->report.branch == site_view_branch(&s->file.view)->id;
}

void sites_each_settings_report(const struct sites *s, site_settings_fn *each, void *arg)
{
    for (unsigned i = 0; s && i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        if (s->core->follows || site_master_follows(&s->file.view, &p->at))
            each(arg, &p->at, p->report.settings, site_peer_is_live(s, p));
    }
}

const char *sites_find_least_room(const struct sites *s, uint64_t *room)
{
    const char *address = NULL;
    *room = UINT64_MAX;
    for (unsigned i = 0; s && i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        uint64_t its = store_room(p->report.disk_free_bytes, p->report.disk_bytes);
        if (its >= *room || !site_peer_is_live(s, p) ||
            !(s->core->follows || site_master_follows(&s->file.view, &p->at)))
            continue;
        *room = its;
        address = p->at.api;
    }
    return address;
}

const char *sites_leader_node_address(const struct sites *s)
{
    for (unsigned i = 0; s && i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        if (p->report.leads && site_peer_is_live(s, p) && site_peer_shares_branch(s, p))
            return p->report.at.node;
    }
    return NULL;
}

bool sites_master_votes(struct sites *s, const struct site_master *m)
{
    const struct site_peer *p = site_peer_find(s, m->api);
    return p && site_peer_is_live(s, p) && !p->report.follows;
}

bool sites_master_is_out_of_touch(struct sites *s, const struct site_master *m)
{
    const struct site_peer *p = site_peer_find(s, m->api);
    if (!site_master_follows(&s->file.view, m)) return false;
    if (s->core->follows && sites_own_lag_ms(s) >= OUT_OF_TOUCH_MS) return true;
    return p && core_now_ms(s->core) - (p->heard_ms ? p->heard_ms : p->known_ms) >= OUT_OF_TOUCH_MS;
}

/* A promotion that is repeated on another machine splits one site, so the sides are also named by their masters. */
void site_peers_put_rivalry(struct sites *s, struct buf *lines)
{
    if (!s->rival) return;
    const struct site_branch *own = site_view_branch(&s->file.view),
                             *rival = site_view_branch(s->rival);
    buf_auto struct buf what = BUF_INIT, others = BUF_INIT;
    bool has_leader = sites_own_lag_ms(s) < SITE_SILENT_MS, rival_has_leader = false;
    for (const struct site_peer *p = s->peers; p < s->peers + s->peer_count; p++) {
        if (p->report.branch != rival->id) continue;
        buf_printf(&others, "%s%s", others.len ? ", " : "", p->at.api);
        rival_has_leader |= p->report.lag_ms < SITE_SILENT_MS;
    }
    if (strcmp(own->site, rival->site) == 0)
        buf_printf(&what, "site %s was promoted twice, and has split in two", own->site);
    else
        buf_printf(
            &what,
            "both site %s and site %s were promoted, and each has changes that the other lacks",
            own->site, rival->site);
    advice_put_problem(lines, ADVICE(ADVICE_YIELD),
                       "%s. The side of %s has %s leader, and the side of %s has %s leader",
                       what.data, sites_own_api(s), has_leader ? "a" : "no",
                       str_not_null(others.data), rival_has_leader ? "a" : "no");
}

/* --- This master's report --- */

/* A founder applies nothing until its site has a leader, which may need other founders to copy the log from it. */
uint64_t sites_last_index(const struct sites *s)
{
    uint64_t last = s->copy.index;
    if (!s->core->follows) {
        const struct quorum_status q = quorum_status(s->core->quorum);
        last = q.applied_index < q.stored_index ? q.applied_index : q.stored_index;
        if (last < s->founded_after) last = s->founded_after;
    }
    if (s->file.rewind_step) return last < s->file.rewind_to.index ? last : s->file.rewind_to.index;
    return s->is_closed ? 0 : last;
}

uint64_t sites_own_lag_ms(const struct sites *s)
{
    const uint64_t unknown_ms = SITE_LAG_UNKNOWN_S * UINT64_C(1000), now_ms = core_now_ms(s->core);
    if (s->core->follows) {
        int64_t lag_ms = (int64_t)now_ms - s->copy.current_ms;
        return lag_ms < 0 ? 0 : (uint64_t)lag_ms < unknown_ms ? (uint64_t)lag_ms : unknown_ms;
    }
    const struct quorum_status q = quorum_status(s->core->quorum);
    if (s->is_closed || s->is_leaving || (!q.leads && !q.heard_ms)) return unknown_ms;
    if (q.leads) return 0;
    return now_ms - q.heard_ms > s->core->behind_ms ? now_ms - q.heard_ms : s->core->behind_ms;
}

static struct digest keys_digest(const struct peer_status *own)
{
    const struct digest_part parts[] = {{&own->seal_key, sizeof own->seal_key},
                                        {&own->account_key, sizeof own->account_key},
                                        {own->keys, sizeof own->keys}};
    return digest_of_parts(parts, COUNT_OF(parts));
}

static struct digest active_keys_digest(const struct peer_status *own)
{
    struct fingerprint active[KEY_KINDS];
    for (unsigned kind = 0; kind < KEY_KINDS; kind++) active[kind] = own->keys[kind][0];
    return digest_of(active, sizeof active);
}

void sites_describe(struct sites *s, struct site_report *r)
{
    struct core *core = s->core;
    const struct peer_status *own = &core->members.own;
    const struct site_view *v = &s->file.view;
    s->hooks->fold_deferred(core);
    const struct quorum_status q = quorum_status(core->quorum);
    const struct store_usage disk = store_usage(core->store);
    bool votes = !s->file.follows && !s->is_closed;
    *r = (struct site_report){
        .at.key = s->file.key,
        .origin = v->origin,
        .generation = v->generation,
        .branch = v->origin ? site_view_branch(v)->id : 0,
        .view_revision = v->revision,
        .last_id = core->follows ? s->file.id : quorum_last_id(core->quorum),
        .follows = s->file.follows,
        .leads = votes && q.leads,
        .has_leader = votes && q.leader_id,
        .serves = !s->is_leaving && !atomic_load(&core->gate.gate.not_serving),
        .index = sites_last_index(s),
        /* The state of a master that is about to rewind is not that of its new branch. */
        .revision = s->file.rewind_step ? 0 : core->world->revision,
        .time_ms = core->world->time_ms > 0 ? core->world->time_ms : 0,
        .digest = core->world->digest,
        .lag_ms = sites_own_lag_ms(s),
        .serves_ranges = true,
        .reads_compressed = true,
        .erased = own->erased,
        .disk_free_bytes = disk.disk_free_bytes,
        .disk_bytes = disk.disk_bytes,
        .keys = keys_digest(own),
        .active_keys = active_keys_digest(own),
        .loss = s->file.loss};
    site_fitness_describe(s, &r->fitness);
    memcpy(r->cluster, core->world->cluster, sizeof r->cluster);
    memcpy(r->settings, own->settings, sizeof r->settings);
    memcpy(r->at.api, own->api_address, sizeof r->at.api);
    memcpy(r->at.node, own->node_address, sizeof r->at.node);
    snprintf(r->at.peer, sizeof r->at.peer, "%s",
             quorum_seat(core->quorum, quorum_own_slot(core->quorum)).address);
    memcpy(r->host, own->host, sizeof r->host);
    memcpy(r->build, own->build, sizeof r->build);
    memcpy(r->installed, own->installed, sizeof r->installed);
    sites_describe_health(s, r);
}

void sites_write_message(struct sites *s, struct site_message *m,
                         const struct site_report *receiver, struct buf *out)
{
    buf_auto struct buf view = BUF_INIT;
    const struct site_view *v = &s->file.view;
    if (v->origin && (!receiver || receiver->branch != site_view_branch(v)->id ||
                      receiver->view_revision < v->revision))
        record_write(&view, FIELD_STRUCT(NULL, &site_view_layout, v));
    m->view = view.len ? mp_read_buf(&view) : (struct mp){.type = MP_END};
    site_message_write(m, out);
    m->view = (struct mp){.type = MP_END};
}

/* --- Other masters' reports --- */

/* A voter takes changes within its own branch only from the log. */
static void hear_view(struct sites *s, struct mp encoded)
{
    const struct site_view *own = &s->file.view;
    mem_auto struct site_view *view = mem_new(struct site_view);
    if (s->is_leaving || site_view_read(encoded, view, NULL) || site_view_lacks_fork(view)) return;
    enum branch_relation relation = site_view_compare(own, view);
    if (relation == BRANCH_DESCENDANT) {
        sites_follow(s, view, site_view_find_fork(own, view));
    } else if (relation == BRANCH_SAME && s->core->follows && view->revision > own->revision) {
        sites_update_view(s, view);
    } else if (relation == BRANCH_SIBLING) {
        mem_free(s->rival);
        s->rival = mem_copy(view, sizeof *view);
    }
}

/* A master that was removed from the list has no say, although it still has the cluster's keys. Its site may have been
 * promoted on purpose, as an independent copy. */
struct site_peer *site_peers_hear(struct sites *s, const char *api, const struct site_message *m)
{
    struct site_peer *p = site_peer_find(s, api);
    if (p) {
        p->report = m->report;
        p->heard_ms = core_now_ms(s->core);
    } else {
        sites_hear_stranger(s, &m->report);
    }
    if ((p || !sites_guard(s, GUARD_SITE_STRANGER)) && m->view.type != MP_END)
        hear_view(s, m->view);
    forget_abandoned_rival(s);
    return site_peer_find(s, api); /* A new view rebuilds the table. */
}

/* --- Views that are stored with backups --- */

void sites_put_evidence(const struct sites *s, struct buf *packed)
{
    const struct site_view *v = sites_view(s);
    if (v->origin) record_write(packed, FIELD_STRUCT(NULL, &site_view_layout, v));
}

/* A backup outlasts its writer, whose address may belong to a new standby master by now. Only the key tells them
 * apart. */
static bool lists_a_founder(const struct sites *s, const struct site_view *other)
{
    for (const struct site_peer *p = s->peers; p < s->peers + s->peer_count; p++)
        if (p->at.key && site_view_find_founder(other, p->at.key)) return true;
    return false;
}

istr sites_hear_evidence(struct sites *s, struct str packed)
{
    if (!s || !packed.n || !mp_valid(packed.p, packed.n)) return NULL;
    mem_auto struct site_view *view = mem_new(struct site_view);
    struct mp encoded = mp_read(packed.p, packed.n);
    if (site_view_read(encoded, view, NULL)) return NULL;
    enum branch_relation relation = site_view_compare(&s->file.view, view);
    if (relation == BRANCH_UNRELATED || (relation == BRANCH_SAME && !s->is_leaving)) return NULL;
    if (relation == BRANCH_DESCENDANT && lists_a_founder(s, view)) hear_view(s, encoded);
    return istr_of(site_view_branch(view)->site);
}

bool sites_all_follow(const struct sites *s)
{
    bool has_standby = false;
    for (unsigned i = 0; s && !s->file.follows && i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        if (!site_master_follows(&s->file.view, &p->at)) continue;
        if (!site_peer_is_live(s, p) || !site_peer_shares_branch(s, p)) return false;
        has_standby = true;
    }
    return has_standby;
}

/* --- Calls --- */

struct site_call {
    struct sites *sites;
    char api[MEMBER_ADDRESS_MAX];
    uint64_t sent_ms;
    bool asks; /* The request asks for entries. */
    /* The ID of the range that it asks for or 0, and the end of what the response has delivered of it. */
    uint64_t range, until;
};

static void call_failed(struct sites *s, struct site_peer *p, const struct error *why)
{
    uint64_t now_ms = core_now_ms(s->core);
    bool is_recent = now_ms - (p->heard_ms ? p->heard_ms : p->known_ms) < SITE_SILENT_MS;
    if (strcmp(p->why_failed, why->text) != 0)
        trace_debug("sites", "master %s of site %s: %s", p->at.api, p->at.site, why->text);
    snprintf(p->why_failed, sizeof p->why_failed, "%s", why->text);
    p->failed_ms = now_ms;
    p->next_call_ms =
        now_ms + (is_recent && p->heard_ms != now_ms ? FIRST_RETRY_MS : CALL_PERIOD_MS);
}

static int call_read_response(struct site_call *call, struct str response, struct error *err)
{
    struct sites *s = call->sites;
    struct site_message m;
    int rc = site_message_read(response, &m, err);
    if (rc) return rc;
    if (strcmp(m.report.cluster, s->core->world->cluster) != 0)
        return error_set(err, E_CONFLICT, "it belongs to another cluster");
    struct site_peer *p = site_peers_hear(s, call->api, &m);
    if (!p) return 0;
    bool is_behind =
        call->range || (m.report.index > s->copy.index && m.bytes.n >= SITE_PIECE_BYTES);
    p->needs_news = false;
    p->why_failed[0] = '\0';
    p->next_call_ms = !call->asks ? p->heard_ms + CALL_PERIOD_MS
                      : is_behind ? p->heard_ms
                                  : call->sent_ms + ASK_PERIOD_MS;
    if (!call->asks || s->is_leaving) return 0;
    if (!site_peer_shares_branch(s, p) && sites_guard(s, GUARD_SITE_BRANCH)) return 0;
    if (!call->range) return site_copy_receive(s, &m, call->sent_ms, err);
    call->until = m.until;
    return 0;
}

static void call_done(void *arg, const struct error *failure, struct str response)
{
    mem_auto struct site_call *call = arg;
    struct sites *s = call->sites;
    struct error err = *failure;
    /* The outcome for a discarded range must not disturb the requests that have replaced it. */
    if (call->range && !site_window_has(&s->copy.window, call->range)) {
        site_window_answer(&s->copy.window, call->range, 0, response, 0);
        return;
    }
    if (call->asks && !call->range) s->copy.is_asking = false;
    int rc = err.code ? err.code : call_read_response(call, response, &err);
    struct site_peer *p = site_peer_find(s, call->api);
    if (call->range)
        site_window_answer(&s->copy.window, call->range, call->until, response,
                           core_now_ms(s->core));
    if (call->range && !rc && !call->until) site_ranges_reset(s);
    if (p && !call->range) p->is_called = false;
    if (p && rc) call_failed(s, p, &err);
    if (s->core->follows) site_copy_choose_source(s);
}

static void call_start(struct sites *s, struct site_peer *p, bool asks,
                       const struct site_range *range)
{
    struct site_call *call = mem_new(struct site_call);
    struct site_message m = {.keys.type = MP_END};
    buf_auto struct buf request = BUF_INIT;
    *call = (struct site_call){.sites = s, .sent_ms = core_now_ms(s->core), .asks = asks};
    memcpy(call->api, p->at.api, sizeof call->api);
    call->range = range ? range->id : 0;
    p->is_called |= !range;
    s->copy.is_asking |= asks && !range;
    sites_describe(s, &m.report);
    if (asks) site_ranges_fill_request(s, range, &m);
    sites_write_message(s, &m, p->heard_ms ? &p->report : NULL, &request);
    s->options->net->call(s->options->net, call->api, buf_str(&request), CALL_TIMEOUT_MS, call_done,
                          call);
}

/* Voters hear from each other through Raft. They call each other once, in case one was fenced while the other was
 * down, and then only to learn when the other's lost changes are deleted. */
static bool call_is_due(const struct sites *s, const struct site_peer *p, uint64_t now_ms)
{
    if (s->file.follows)
        return p->needs_news || p->why_failed[0] || now_ms - p->heard_ms >= CALL_PERIOD_MS;
    if (!site_master_follows(&s->file.view, &p->at))
        return (p->needs_news && !p->failed_ms) ||
               (p->report.loss.branch && now_ms - p->heard_ms >= LOSS_PERIOD_MS);
    return !p->heard_ms || now_ms - p->heard_ms >= VOTER_CALLS_AFTER_MS;
}

static void call_source(struct sites *s, struct site_peer *p)
{
    if (s->copy.is_asking) return;
    for (const struct site_range *range; (range = site_ranges_plan(s, p));)
        call_start(s, p, true, range);
    if (!s->copy.window.count && !s->copy.delivery) call_start(s, p, true, NULL);
}

void site_peers_call(struct sites *s)
{
    uint64_t now_ms = core_now_ms(s->core);
    for (unsigned i = 0; i < s->peer_count; i++) {
        struct site_peer *p = &s->peers[i];
        if (p->is_called || now_ms < p->next_call_ms) continue;
        /* The log must not continue on a branch that the site file does not name yet. */
        bool is_source = !s->is_leaving && !s->is_unsaved && strcmp(p->at.api, s->copy.source) == 0;
        if (is_source)
            call_source(s, p);
        else if (call_is_due(s, p, now_ms))
            call_start(s, p, false, NULL);
    }
}
