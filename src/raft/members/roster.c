#include "raft/members/roster.h"

#include "raft/guards/guards.h"
#include "raft/members/membership.h"
#include "raft/members/stale_disk.h"
#include "raft/members/stored_list.h"
#include "raft/state/peer.h"
#include "raft/state/quorum_state.h"

#include <endian.h>
#include <stdio.h>

typedef unsigned long long ull;

/* --- The newest committed list --- */

static void roster_save(struct quorum *q)
{
    struct error err;
    buf_auto struct buf bytes = BUF_INIT;
    member_list_write(&q->members, &bytes);
    int rc = store_members_set(q->options.disk->store, (struct str){bytes.data, bytes.len}, &err);
    /* Without the list, the next start would treat this master as a founding member. */
    if (rc && membership_is_catching_up(q))
        trace_fatal("quorum", "cannot store the list of masters: %s", err.text);
    if (rc && !q->members_unsaved)
        trace_warn("quorum", "cannot store the list of masters yet: %s", err.text);
    q->members_unsaved = rc != 0;
}

static void roster_reach(struct quorum *q, const struct peer *p)
{
    struct quorum_net *net = q->options.net;
    if (p->id != q->options.id && net->reach) net->reach(net, p->id, p->member, p->address);
}

/* The evidence about each master's disk is stored by position (stale_disk.h), so it is rearranged for the new list. The
 * slot entries are left at 0, so that a start without the list treats the added masters as leftovers
 * (membership_load). */
static void roster_move_evidence(struct quorum *q)
{
    struct stale_disk_evidence *known = &q->stale_disk.known, old = *known;
    known->count = 0;
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        if (i == q->self) continue;
        uint64_t id = q->members.slots[i].id;
        struct store_peer *p = &known->peers[known->count];
        *p = (struct store_peer){.id = id};
        for (uint32_t k = 0; id && k < old.count; k++)
            if (old.peers[k].id == id) *p = old.peers[k];
        known->slot_entries[known->count++] = 0;
    }
}

static void roster_expel(struct quorum *q)
{
    struct error err;
    q->stale_disk.known.refused = STALE_DISK_REMOVED;
    if (stale_disk_save(q, &err)) trace_error("quorum", "%s", err.text);
    mark(q, MARK_member_gone);
    trace_fatal("quorum", "server %llu was removed from the cluster: it must not run any more",
                (ull)q->member);
}

static void roster_take_slot(struct quorum *q, unsigned i)
{
    struct peer *p = &q->peers[i];
    const struct member_seat *m = &q->members.slots[i];
    bool other = p->member != m->id, moved = strcmp(p->address, m->address) != 0;
    snprintf(p->address, sizeof p->address, "%s", m->address);
    if (other) {
        p->member = m->id;
        membership_forget_master(q, p);
    }
    if (other || moved) roster_reach(q, p);
}

static void roster_save_evidence(struct quorum *q)
{
    struct error err;
    if (stale_disk_save(q, &err))
        trace_fatal("quorum", "cannot store the cluster membership: %s", err.text);
}

/* Switches to member lists. The founding masters have always been allowed to vote. That fact is stored before the list
 * is, because a start without the list uses the bootstrap slots. */
static void roster_begin(struct quorum *q)
{
    if (q->lists_members) return;
    if (!membership_is_catching_up(q)) q->stale_disk.known.slot_entry_applied = 1;
    roster_save_evidence(q);
    q->lists_members = true;
    q->options.server_count = MEMBER_SLOTS;
    mark(q, MARK_members_listed);
}

/* Adopts this committed list if it is newer than the current one. */
static void roster_adopt(struct quorum *q, const struct member_list *l)
{
    if (q->lists_members && l->index <= q->members.index) return;
    if (l->slots[q->self].id != q->member) {
        if (q->member <= l->last_id) roster_expel(q);
        return; /* This master has not been added yet. */
    }
    roster_begin(q);
    q->members = *l;
    roster_move_evidence(q);
    struct stale_disk_evidence *known = &q->stale_disk.known;
    if (!known->slot_entry && !known->slot_entry_applied) known->slot_entry = l->index;
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) roster_take_slot(q, i);
    roster_save(q);
    roster_save_evidence(q);
}

/* A joining master knows only itself until it receives a hello from another master. */
static void roster_begin_alone(struct quorum *q)
{
    struct member_seat *own = &q->members.slots[member_slot_of(q->options.id) - 1];
    *own = (struct member_seat){.id = q->options.id, .role = MEMBER_LEARNER};
    unsigned place = (unsigned)quorum_slot_of(q->options.id, q->options.server_count) - 1;
    snprintf(own->address, sizeof own->address, "%s", q->options.servers[place].address);
    q->members.last_id = q->options.id;
}

uint64_t quorum_stored_slot(struct store *s, uint64_t id, bool joins)
{
    struct member_list l;
    if (!stored_list_load(s, id, &l, &(bool){false}, NULL)) return member_list_find(&l, id);
    return joins && !store_bounds(s).last_index ? member_slot_of(id) : 0;
}

int roster_open(struct quorum *q, struct error *err)
{
    if (q->options.is_idle) return 0;
    int rc = stored_list_load(q->options.disk->store, q->options.id, &q->members,
                              &q->members_unsaved, err);
    if (rc && (rc != E_NOTFOUND || !q->options.joins)) return rc == E_NOTFOUND ? 0 : rc;
    if (rc) {
        if (!q->options.server_count)
            return error_set(err, E_INVALID, "a joining master must be given its own address");
        /* A master that has a log has taken part in the cluster before, so it does not join as a new one. */
        if (store_bounds(q->options.disk->store).last_index) return 0;
        roster_begin_alone(q);
    }
    if (!member_list_find(&q->members, q->options.id))
        return error_set(err, E_CONFLICT,
                         "server %llu is not in the member list of this data directory",
                         (ull)q->options.id);
    q->lists_members = true;
    return 0;
}

/* --- The lists in the log --- */

void roster_appended(struct quorum *q, uint64_t index, struct str payload)
{
    struct member_list l, before;
    struct error err;
    if (member_list_read(payload, &l, &err)) trace_fatal("quorum", "%s", err.text);
    if (store_identity_raise_format(q->options.disk->store, STORE_FORMAT_MEMBER_LISTS, &err))
        trace_warn("quorum", "%s", err.text);
    if (!q->history.count) {
        /* Save the members that apply again if this first list is truncated. */
        roster_current(q, &before);
        before.index = before.step = 0;
        member_history_push(&q->history, &before);
    }
    l.index = index;
    member_history_push(&q->history, &l);
    /* libraft is about to send the entry, which must not reach a master that it removes. */
    if (is_leader(q)) roster_sync(q);
}

void roster_replaced(struct quorum *q, uint64_t index)
{
    if (q->lists_members || !q->history.count) return;
    struct member_list l;
    member_history_free(&q->history);
    roster_current(q, &l);
    l.index = index;
    member_history_push(&q->history, &l);
}

void roster_cut(struct quorum *q, uint64_t from)
{
    unsigned before = q->history.count;
    if (!guard_rule_is_enabled(q, GUARD_MEMBERS_CUT)) return;
    member_history_cut(&q->history, from);
    if (q->history.count != before) mark(q, MARK_members_cut);
}

void roster_applied(struct quorum *q, uint64_t index)
{
    member_history_applied(&q->history, index);
    const struct member_list *l = member_history_at(&q->history, index);
    if (l && l->step) roster_adopt(q, l);
}

void roster_restored(struct quorum *q, struct str configuration)
{
    struct member_list l;
    member_history_free(&q->history);
    if (configuration_read_list(configuration, &l)) return;
    member_history_push(&q->history, &l);
    if (q->started || q->lists_members) roster_adopt(q, &l);
}

void roster_reach_all(struct quorum *q)
{
    for (unsigned i = 0; q->lists_members && i < MEMBER_SLOTS; i++) roster_reach(q, &q->peers[i]);
}

void roster_started(struct quorum *q)
{
    const struct member_list *l = member_history_at(&q->history, q->keyframe_index);
    if (!q->lists_members && l && l->step) roster_adopt(q, l); /* The stored list was lost. */
    roster_reach_all(q);
    roster_sync(q);
    guard_s9_new_term(q);
}

static void roster_fill(const struct member_list *l, struct raft_configuration *out)
{
    raft_configuration_init(out);
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        const struct member_seat *m = &l->slots[i];
        int role = m->role == MEMBER_VOTER ? RAFT_VOTER : RAFT_STANDBY;
        if (m->id && raft_configuration_add(out, i + 1, m->address, role))
            trace_fatal("quorum", "libraft rejected the list of masters");
    }
}

void *roster_configuration(const struct quorum *q, uint64_t index, size_t *out_n)
{
    const struct member_list *l = member_history_at(&q->history, index);
    return l && l->step ? roster_configuration_of(l, out_n) : NULL;
}

void *roster_configuration_of(const struct member_list *l, size_t *out_n)
{
    struct raft_configuration conf;
    roster_fill(l, &conf);
    size_t n;
    char *part = configuration_write(&conf, &n);
    raft_configuration_close(&conf);
    buf_auto struct buf list = BUF_INIT;
    member_list_write(l, &list);
    part = raft_realloc(part, n + list.len);
    memcpy(part + n, list.data, list.len);
    *out_n = n + list.len;
    return part;
}

/* Returns the bit (1 << slot) of each slot whose master is the one that libraft's replication progress refers to. */
static uint64_t roster_unchanged_slots(const struct quorum *q, const struct member_list *l)
{
    uint64_t slots = 0;
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        uint64_t known = q->configured[i] ? q->configured[i] : q->peers[i].member;
        if (known == l->slots[i].id) slots |= 1ull << (i + 1);
    }
    return slots;
}

void roster_sync(struct quorum *q)
{
    if (!q->lists_members && !q->history.count) return;
    /* libraft lets a server vote only if it is a voter in its own configuration. */
    int own_role = membership_is_catching_up(q) ? RAFT_STANDBY : RAFT_VOTER;
    const struct member_list *l = member_history_last(&q->history);
    if (!l) {
        libraft_set_role(q->raft, q->options.id, own_role);
        return;
    }
    struct raft_configuration conf;
    roster_fill(l, &conf);
    for (unsigned i = 0; i < conf.n; i++)
        if (conf.servers[i].id == q->options.id) conf.servers[i].role = own_role;
    libraft_set_configuration(q->raft, &conf, roster_unchanged_slots(q, l));
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) q->configured[i] = l->slots[i].id;
}

void roster_current(const struct quorum *q, struct member_list *out)
{
    const struct member_list *l = member_history_last(&q->history);
    if (l || q->lists_members) {
        *out = l ? *l : q->members;
        return;
    }
    *out = (struct member_list){0};
    for (unsigned i = 0; i < q->options.server_count; i++) {
        const struct peer *p = &q->peers[i];
        out->slots[i] = (struct member_seat){.id = p->member, .role = MEMBER_VOTER};
        memcpy(out->slots[i].address, p->address, sizeof p->address);
        if (p->member > out->last_id) out->last_id = p->member;
    }
}

uint64_t quorum_last_id(const struct quorum *q)
{
    const struct member_list *l = member_history_last(&q->history);
    uint64_t last = l && l->last_id > q->members.last_id ? l->last_id : q->members.last_id;
    for (unsigned i = 0; i < q->options.server_count; i++)
        if (q->peers[i].member > last) last = q->peers[i].member;
    return last;
}

bool roster_may_campaign(const struct quorum *q)
{
    const struct member_list *l = member_history_last(&q->history);
    return !l || l->slots[q->self].role == MEMBER_VOTER;
}

/* --- Hellos --- */

/* Without member lists, a hello names the masters in pairs of numbers that start with an ID, which is never 0. A
 * leading 0 therefore marks a member list. */
enum { TOLD_HEADER = 16 }; /* The header is a 0 followed by the sender's ID. */

bool roster_hello_has_list(struct str bytes)
{
    uint64_t first = 1;
    if (bytes.n > TOLD_HEADER) memcpy(&first, bytes.p, sizeof first);
    return first == 0;
}

void roster_write(const struct quorum *q, struct buf *out)
{
    const uint64_t header[] = {0, htole64(q->member)};
    buf_append(out, header, sizeof header);
    member_list_write(&q->members, out);
}

int roster_read_hello(struct str bytes, struct member_list *out)
{
    return member_list_read((struct str){bytes.p + TOLD_HEADER, bytes.n - TOLD_HEADER}, out, NULL);
}

int roster_learn(struct quorum *q, struct str bytes, uint64_t *known_as, struct error *err)
{
    struct member_list l;
    if (roster_read_hello(bytes, &l))
        return error_set(err, E_INVALID, "malformed handshake message");
    /* A master that is joining belongs to no branch yet. */
    bool joins = q->lists_members && !q->members.index;
    if (l.index && !joins && l.branch != q->members.branch &&
        guard_rule_is_enabled(q, GUARD_MEMBERS_BRANCH))
        return error_set(
            err, E_DENIED,
            "its log has diverged, because it followed a different site switch or promotion");
    *known_as = l.slots[q->self].id;
    if (l.index && (!q->lists_members || l.index > q->members.index)) {
        mark(q, MARK_members_told);
        roster_adopt(q, &l);
    }
    return 0;
}

/* Returns the sender's ID. A master that has missed all membership changes still sends one pair for each slot, with the
 * ID and the entry that assigned the slot. So do the masters of a restored cluster. */
static uint64_t roster_sender(uint64_t from, struct str bytes, uint64_t *entry)
{
    bool listed = roster_hello_has_list(bytes);
    uint64_t pair[2] = {0};
    size_t at = listed ? sizeof *pair : (from - 1) * sizeof pair,
           n = listed ? sizeof *pair : sizeof pair;
    if (at + n <= bytes.n) memcpy(pair, bytes.p + at, n);
    *entry = le64toh(pair[1]);
    return le64toh(pair[0]);
}

int roster_admit(struct quorum *q, uint64_t from, struct str bytes, struct error *err)
{
    uint64_t entry, id = roster_sender(from, bytes, &entry);
    struct peer *p = peer_find(q, from);
    if (p && id && p->member == id) {
        p->admitted = id;
        return 0;
    }
    /* An unknown master that got its slot after our newest list proves that the cluster was restored without us. */
    if (id > q->members.last_id && q->members.index && entry > q->members.index) roster_expel(q);
    if (id > q->members.last_id || !q->members.index) {
        mark(q, MARK_seat_waits);
        return error_set(err, E_DENIED, "server %llu has not been added to the cluster yet",
                         (ull)id);
    }
    mark(q, MARK_seat_refused);
    return error_set(err, E_GONE, "server %llu was removed from the cluster", (ull)id);
}

void roster_tick(struct quorum *q)
{
    if (q->members_unsaved) roster_save(q);
}
