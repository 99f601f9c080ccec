#include "setup/machine/reset/reset_verdict.h"

#include "proto/node/join_token.h"

struct member_tally {
    struct mp own;       /* This master's entry, or MP_END if it is not listed. */
    unsigned voters, up; /* These count only the other voting masters. */
    struct buf down;     /* The names of the other voting masters that are down. */
};

static void tally_members(const struct membership_view *v, struct member_tally *t)
{
    mp_each(it, mp_get(v->masters, "members")) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (str_is(name, v->name)) t->own = it.value;
        if (str_is(name, v->name) || !mp_bool(mp_get(it.value, "votes"), false)) continue;
        t->voters++;
        if (mp_bool(mp_get(it.value, "up"), false))
            t->up++;
        else
            buf_printf(&t->down, "%s%.*s", t->down.len ? ", " : "", STR_ARGS(name));
    }
}

static bool is_own_host(const struct membership_view *v, const char *address)
{
    for (const char *const *host = v->hosts; *host; host++)
        if (str_is(address_host(address), *host)) return true;
    return false;
}

static enum reset_verdict verdict_copy(const struct membership_view *v, struct buf *why)
{
    buf_printf(why,
               "only a copy of the master's data: this machine is a clone, and %s runs at %s and "
               "stays in the cluster",
               v->sites.follows ? "the standby master" : v->name, v->address);
    return RESET_COPY;
}

static enum reset_verdict verdict_last(const struct membership_view *v, struct buf *why)
{
    if (v->sites.is_superseded) {
        buf_printf(why,
                   "the data of master %s, with any changes that %s lacked when its site took over",
                   v->name, v->sites.leading);
        return RESET_NO_MEMBER;
    }
    if (v->sites.copy) {
        buf_printf(why,
                   "THE LEADING SITE: %s is its only master. The standby master %s has a copy, but "
                   "nothing can be changed until you run 'logship site promote' there, and the "
                   "newest changes may be lost. To lose nothing, run 'logship site switch' first",
                   v->name, v->sites.copy);
        return RESET_LAST_VOTER;
    }
    buf_printf(why,
               "THE CLUSTER: %s is its only %s the last copy of all objects, of "
               "their history and of the cluster's keys",
               v->name,
               v->sites.followers ? "voting master and no standby master responds, so this may be"
                                  : "master, so this is");
    return RESET_LAST;
}

/* Other standby masters do not make a reset safe: they may be further behind, or need this one for their majority. */
static enum reset_verdict verdict_of_follower(const struct site_answers *s, struct buf *why)
{
    if (!s->leading && !s->restored && (s->has_copy || s->keeps_lost)) {
        buf_puts(why, "no master that has a leader responds, so this standby master may hold the "
                      "last copy of the cluster. Start the leading site, or restore the network to "
                      "it. If it is lost, run 'logship site promote'");
        return RESET_REFUSED;
    }
    buf_puts(why, "this standby master's copy of the cluster's data");
    if (!s->leading && s->restored)
        buf_printf(why, ", which may be newer than the backup from which %s was restored",
                   s->restored);
    if (s->keeps_lost)
        buf_puts(why, ", and its copy of the changes that 'logship log --lost' lists");
    return RESET_NO_MEMBER;
}

static enum reset_verdict verdict_without_response(const struct membership_view *v, struct buf *why)
{
    if (v->has_data && !v->knows_others) return verdict_last(v, why);
    if (v->has_data) {
        buf_printf(why,
                   "no master responds, so %s may be needed for the quorum or hold the only copy "
                   "of the newest changes. Start the other masters, or restore the network to them",
                   v->name);
        return RESET_REFUSED;
    }
    buf_printf(why,
               "the cluster's keys, of which this may be the last copy. Master %s has no data here "
               "(is a disk not mounted?), and no master responds",
               v->name);
    return RESET_EMPTY;
}

static enum reset_verdict verdict_of_tally(const struct membership_view *v,
                                           const struct member_tally *t, struct buf *why)
{
    bool has_leader = mp_str(mp_get(v->masters, "leader")).n > 0;
    const char *address = istr_get(mp_str(mp_get(t->own, "address")));
    if (t->own.type == MP_END && v->is_from_other && has_leader) {
        buf_printf(why, "the data of master %s, which is no longer a member", v->name);
        return RESET_NO_MEMBER;
    }
    if (!t->voters && !v->is_from_other)
        return t->own.type != MP_END && mp_bool(mp_get(t->own, "votes"), false)
                   ? verdict_last(v, why)
                   : verdict_without_response(v, why);
    if (v->is_from_other && t->own.type != MP_END && !is_own_host(v, address))
        buf_printf(why,
                   "the cluster's master %s is at %s, which is not this machine. If this machine's "
                   "master has moved, run 'logship move'; if it predates a restore, its data is "
                   "obsolete",
                   v->name, address);
    else if (v->presence == PRESENCE_ELSEWHERE)
        return verdict_copy(v, why);
    else if (t->up <= t->voters / 2 && t->down.len)
        buf_printf(why,
                   "without %s, only %u of the %u remaining masters would be running, which is not "
                   "a quorum. First start %s, or remove a lost master with 'logship master remove'",
                   v->name, t->up, t->voters, t->down.data);
    else if (!v->is_from_other || !has_leader || !t->voters)
        buf_printf(why,
                   "no other master that has a leader responds, so %s cannot be removed from the "
                   "cluster. 'logship status' shows why",
                   v->name);
    else if (v->presence == PRESENCE_UNKNOWN)
        buf_printf(
            why,
            "the masters have not said whether %s runs on another machine. Run this command again",
            v->name);
    else if (v->presence == PRESENCE_DOWN_ELSEWHERE)
        buf_printf(
            why,
            "%s is down, but another machine has its address %s, so this one may be a clone. If "
            "%s is gone for good, first run 'logship master remove %s' on another master",
            v->name, v->address, v->name, v->name);
    else {
        buf_printf(why, "master %s and its copy of the cluster's data; %u master%s", v->name,
                   t->voters, t->voters == 1 ? " remains" : "s remain");
        if (t->voters == 2) buf_puts(why, ", and writes block whenever one of them is down");
        return RESET_LEAVES;
    }
    return RESET_REFUSED;
}

enum reset_verdict reset_verdict_of(const struct membership_view *view, struct buf *why)
{
    struct member_tally tally = {.own.type = MP_END};
    /* verdict_of_tally first checks that the options have the member's address, which an obsolete master's may not. */
    if (view->presence == PRESENCE_ELSEWHERE && (view->sites.follows || !view->is_from_other))
        return verdict_copy(view, why);
    if (view->sites.follows) return verdict_of_follower(&view->sites, why);
    if (mp_get(view->masters, "members").type != MP_ARRAY)
        return verdict_without_response(view, why);
    tally_members(view, &tally);
    enum reset_verdict verdict = verdict_of_tally(view, &tally, why);
    buf_free(&tally.down);
    return verdict;
}
