/* Keeps a master's view of the sites up to date, and changes its role when another site takes over. */
#include "master/sites/sites_internal.h"

#include "base/files.h"
#include "base/trace.h"
#include "history/sites/site_founding.h"

#include <inttypes.h>

enum {
    ASK_FIRST_MS = 2000,
    /* A voter that has handed over stays this long, so that its peers and the standby masters learn of that from it. */
    HANDOVER_STAY_MS = 100,
    LOSS_CHECK_MS = 5000,
    PAUSE_MS = 1500, /* A longer time between two ticks counts as a pause of the process. */
};

void sites_save(struct sites *s)
{
    struct error err = {0};
    bool failed = site_file_save(s->options->dir, &s->file, &err) != 0;
    if (failed && !s->is_unsaved) trace_error("sites", "%s; trying again", err.text);
    s->is_unsaved = failed;
}

int sites_restore_file(struct sites *s, struct error *err)
{
    if (!s || (!s->file.follows && !s->file.id && !s->file.view.origin)) return 0;
    mem_auto struct site_file *found = mem_new(struct site_file);
    struct error why = {0};
    if (!site_file_load(s->options->dir, found, &why)) return 0;
    int rc = site_file_save(s->options->dir, &s->file, err);
    if (!rc) trace_warn("sites", "rewrote a file from memory: %s", why.text);
    return rc;
}

/* --- Changing the role --- */

static void leave_role(struct sites *s, uint64_t stay_ms)
{
    s->is_leaving = true;
    s->restart_ms = core_now_ms(s->core) + stay_ms;
    s->hooks->writes_changed(s->core);
}

void sites_check_founding(struct sites *s)
{
    if (s->core->follows && !s->is_leaving && !s->copy.delivery &&
        site_founding_is_due(&s->file, s->copy.index))
        leave_role(s, 0);
}

void sites_follow(struct sites *s, const struct site_view *view, struct site_fork fork)
{
    struct site_file *f = &s->file;
    const struct site_branch *b = site_view_branch(view);
    bool votes = !s->core->follows;
    bool rewinds = votes || s->copy.delivery || s->copy.index > fork.index;
    trace_warn("sites", "site %s leads after revision %" PRIu64 ", because %s has %s", b->site,
               b->fork.revision, b->user, b->skips_to ? "promoted it" : "switched to it");
    if (votes) {
        f->follows = f->has_copy = true;
        f->key = site_random_id(s->core->host);
        /* After a handover, Raft runs on so that the other voters learn that it is committed. */
        if (!s->is_closed && sites_guard(s, GUARD_SITE_FENCE)) quorum_halt(s->core->quorum);
    }
    if (rewinds) f->rewind_step = SITE_REWIND_SAVE;
    if (rewinds) f->rewind_to = fork;
    f->view = *view;
    mem_free(s->rival);
    s->rival = NULL;
    if (rewinds) leave_role(s, s->is_closed ? HANDOVER_STAY_MS : 0);
    sites_save(s);
    site_copy_abandon_state(s);
    site_ranges_reset(s);
    site_peers_refresh(s);
    for (unsigned i = 0; i < s->peer_count; i++) {
        s->peers[i].needs_news = true;
        s->peers[i].next_call_ms = 0;
    }
    sites_check_founding(s);
}

void sites_update_view(struct sites *s, const struct site_view *view)
{
    s->file.view = *view;
    sites_save(s);
    site_peers_refresh(s);
}

/* The handover entry cannot name its own index, so the voter looks it up once it is on its disk. A voter that has it
 * only as part of a keyframe waits to hear the fork from another master. */
static void follow_handover(struct sites *s)
{
    struct core *core = s->core;
    struct site_view *view = s->stored;
    struct site_fork fork = {.revision = core->world->revision};
    if (!view || quorum_status(core->quorum).stored_index < core->world->index ||
        store_find_revision(core->store, view->revision, &fork.index, NULL) ||
        store_term_at(core->store, fork.index, &fork.term, NULL))
        return;
    view->branches[view->branch_count - 1].fork = fork;
    sites_follow(s, view, fork);
}

/* --- The view in the state --- */

/* A voter also folds the handovers that came before its own branch. Master IDs only grow, so it recognizes the one that
 * ends its branch by founders with higher IDs than its own. */
static bool is_handover_from_here(const struct sites *s, const struct site_view *stored)
{
    const struct quorum *q = s->core->quorum;
    return site_view_lacks_fork(stored) &&
           stored->founders[0].id > quorum_member(q, quorum_own_slot(q));
}

void sites_folded(struct sites *s)
{
    if (!s || s->core->follows || s->is_closed) return;
    struct world *w = s->core->world;
    if (s->secrets_revision == world_changed(w, kind_secret)) return;
    s->secrets_revision = world_changed(w, kind_secret);
    const struct object *secret = sites_secret_find(w);
    if ((secret ? secret->revision : 0) == (s->stored ? s->stored->revision : 0)) return;
    if (!s->stored) s->stored = mem_new(struct site_view);
    if (site_view_of_world(w, s->stored, NULL)) {
        mem_free(s->stored);
        s->stored = NULL;
    } else if (is_handover_from_here(s, s->stored)) {
        s->is_closed = true;
        s->hooks->writes_changed(s->core);
    }
}

static void caught_up(void *arg, int status)
{
    struct sites *s = arg;
    s->is_catching_up = false;
    s->has_caught_up = status == 0;
}

/* A master without a view may be replaying a part of the log from before a restore, whose sites are not its own. */
static void adopt_stored_view(struct sites *s)
{
    const struct site_view *own = &s->file.view;
    if (!s->stored || site_view_lacks_fork(s->stored)) return;
    if (!own->origin && !s->has_caught_up) {
        if (s->is_catching_up || !quorum_status(s->core->quorum).leader_id) return;
        s->is_catching_up = true;
        quorum_read(s->core->quorum, caught_up, s);
    } else if (!own->origin || (site_view_compare(own, s->stored) == BRANCH_SAME &&
                                s->stored->revision > own->revision)) {
        sites_update_view(s, s->stored);
    }
}

/* --- Events --- */

static bool has_asked_standbys(const struct sites *s)
{
    for (unsigned i = 0; i < s->peer_count; i++) {
        const struct site_peer *p = &s->peers[i];
        if (site_master_follows(&s->file.view, &p->at) && !p->heard_ms && !p->failed_ms)
            return false;
    }
    return true;
}

struct sites *sites_new(struct core *core, const struct site_hooks *hooks)
{
    struct sites *s = mem_new(struct sites);
    s->core = core;
    s->options = core->options.sites;
    s->hooks = hooks;
    s->file = s->options->start.file;
    if (!core->follows && s->file.id)
        s->founded_after = site_view_branch(&s->file.view)->fork.index;
    list_init(&s->serving.waiting);
    list_init(&s->copy.readers);
    site_peers_refresh(s);
    core->gate.gate.follows = core->follows;
    return s;
}

void sites_prepare_start(struct sites *s)
{
    if (s && !s->core->follows && !s->options->start.has_founded && !has_asked_standbys(s))
        s->asks_first_until_ms = core_now_ms(s->core) + ASK_FIRST_MS;
}

bool sites_is_leaving(const struct sites *s)
{
    return s && (s->is_leaving || s->is_closed);
}

void sites_request_keyframe(struct sites *s)
{
    s->copy.needs_keyframe = true;
}

int sites_start(struct sites *s, struct error *err)
{
    return site_copy_start(s, err);
}

/* The operator deletes the backup of the lost changes once they are dealt with. */
static void check_loss(struct sites *s, uint64_t now_ms)
{
    if (!s->file.loss.branch || now_ms < s->loss_check_ms) return;
    s->loss_check_ms = now_ms + LOSS_CHECK_MS;
    mem_auto char *path = site_loss_path(s->options->dir, &s->file.loss);
    if (!files_exists(path)) s->file.loss = (struct site_loss){0};
}

static void note_pause(struct sites *s)
{
    uint64_t now_ms = core_now_ms(s->core);
    if (s->ticked_ms && now_ms - s->ticked_ms > PAUSE_MS) s->paused_ms = now_ms;
    s->ticked_ms = now_ms;
}

bool sites_was_paused(struct sites *s)
{
    note_pause(s);
    return s->paused_ms && core_now_ms(s->core) - s->paused_ms < SITE_SILENT_MS;
}

void sites_tick(struct sites *s)
{
    if (!s) return;
    note_pause(s);
    if (s->is_unsaved) sites_save(s);
    check_loss(s, core_now_ms(s->core));
    site_serving_tick(s);
    sites_status_tick(s);
    if (s->core->follows) site_copy_tick(s);
    if (s->core->follows || s->is_closed || s->is_leaving) return;
    adopt_stored_view(s);
    site_changes_tick(s);
}

void sites_turn(struct sites *s)
{
    if (!s || (!s->file.view.origin && !s->is_closed)) return;
    uint64_t now_ms = core_now_ms(s->core);
    if (s->is_closed && !s->is_leaving) follow_handover(s);
    if (s->asks_first_until_ms && (now_ms >= s->asks_first_until_ms || has_asked_standbys(s))) {
        s->asks_first_until_ms = 0;
        s->hooks->writes_changed(s->core);
    }
    site_serving_turn(s);
    site_ranges_deliver(s);
    site_peers_call(s);
    if (!s->restart_ms || now_ms < s->restart_ms || s->is_unsaved) return;
    s->restart_ms = 0;
    s->options->restart(s->core);
}

uint64_t sites_due_ms(const struct sites *s)
{
    if (!s || s->is_unsaved) return 0;
    if (s->is_leaving || !s->copy.source[0] || s->copy.delivery || s->copy.is_asking ||
        s->copy.window.count)
        return s->restart_ms;
    const struct site_peer *source = site_peer_find((struct sites *)s, s->copy.source);
    return source && !source->is_called ? source->next_call_ms : 0;
}

/* --- What the core may do --- */

uint64_t sites_limit_level(const struct sites *s, uint64_t supported)
{
    bool are_used = s && s->stored;
    return supported == feature_level(FEATURE_SITES) && !are_used ? supported - 1 : supported;
}

static bool has_stopped_writing(const struct sites *s)
{
    if (s->is_closed) return sites_guard(s, GUARD_SITE_CLOSE);
    return s->core->follows || (s->is_leaving && sites_guard(s, GUARD_SITE_FENCE));
}

bool sites_allow_writes(const struct sites *s)
{
    return !s || (!has_stopped_writing(s) && !s->asks_first_until_ms);
}

bool sites_allow_member_changes(const struct sites *s)
{
    return !s || (!has_stopped_writing(s) && !s->is_writing);
}

bool sites_keep_revision(const struct sites *s, uint64_t revision)
{
    return !s || !s->is_leaving || s->core->follows || revision <= s->file.rewind_to.revision ||
           !sites_guard(s, s->is_closed ? GUARD_SITE_CLOSE : GUARD_SITE_FENCE);
}

const char *sites_write_refusal(struct sites *s)
{
    if (!s || !has_stopped_writing(s)) return NULL;
    const struct site_view *v = s->is_closed && !s->is_leaving ? s->stored : &s->file.view;
    const char *site = site_view_branch(v)->site, *separator = " at ";
    buf_clear(&s->refusal);
    buf_printf(&s->refusal, "this standby master is read-only. Send changes to site %s", site);
    for (unsigned i = 0; i < v->master_count; i++) {
        if (strcmp(v->masters[i].site, site) != 0 ||
            strcmp(v->masters[i].api, sites_own_api(s)) == 0)
            continue;
        buf_printf(&s->refusal, "%shttps://%s", separator, v->masters[i].api);
        separator = ", ";
    }
    return s->refusal.data;
}

const struct site_view *sites_view(const struct sites *s)
{
    static const struct site_view none;
    return s ? &s->file.view : &none;
}

const char *sites_own_site(const struct sites *s)
{
    const struct site_view *v = sites_view(s);
    const struct site_master *own = v->origin ? site_view_find_master(v, sites_own_api(s)) : NULL;
    if (v->origin && !s->file.follows) return site_view_branch(v)->site;
    return own ? own->site : "";
}
