#include "raft/members/stale_disk.h"

#include "raft/members/incarnations.h"
#include "raft/members/member_count.h"
#include "raft/members/membership.h"
#include "raft/members/roster.h"
#include "raft/state/disk_delay.h"
#include "raft/state/dispatch.h"
#include "raft/state/peer.h"

#include <endian.h>

/* The quorum's part of a hello consists of little-endian numbers. Four describe the sender, and four describe what it
 * has seen of the master that it believes to hold the receiver's slot. The membership part follows (membership.h). */
enum { SAVE_MS = 1000, HELLO_NUMBERS = 8 };

static struct store_peer *stale_disk_seen(struct stale_disk_evidence *p, uint64_t id)
{
    for (uint32_t i = 0; i < p->count; i++)
        if (p->peers[i].id == id) return &p->peers[i];
    return NULL;
}

static struct store_peer stale_disk_current(const struct quorum *q)
{
    struct store_peer now = q->stale_disk.at_start;
    now.incarnation = q->stale_disk.known.incarnation;
    now.start_id = q->stale_disk.known.start_id;
    if (q->recovers) return now;
    now.term = libraft_current_term(q->raft);
    now.index = q->installing ? q->stale_disk.stored_before_install : libraft_stored_index(q->raft);
    return now;
}

int stale_disk_save(struct quorum *q, struct error *err)
{
    int rc = store_stale_disk_set(q->options.disk->store, &q->stale_disk.known,
                                  ++q->stale_disk.version, err);
    if (!rc) q->stale_disk.saved = q->stale_disk.known;
    return rc;
}

static bool stale_disk_has_started(const struct quorum *q)
{
    mem_auto struct store_incarnations *starts = mem_new(struct store_incarnations);
    return !store_incarnations_get(q->options.disk->store, starts, NULL);
}

int stale_disk_load(struct quorum *q, struct error *err)
{
    struct stale_disk_evidence *known = &q->stale_disk.known, old = {0};
    int rc = store_stale_disk_get(q->options.disk->store, &old, err);
    if (rc && rc != E_NOTFOUND) return rc;
    const bool was_deleted = rc && stale_disk_has_started(q);
    if (old.refused == STALE_DISK_REMOVED)
        return error_set(
            err, E_CORRUPT,
            "m%llu was removed from the cluster, so this data is not used any more. To "
            "add this machine again: 'logship join', or 'logship master add' with an empty "
            "directory",
            (unsigned long long)q->member);
    if (old.refused)
        return error_set(
            err, E_CORRUPT,
            "this is an older copy of the master's data, and other masters have refused it");
    rc = member_count_check(q, &old, err);
    if (rc) return rc;
    *known = (struct stale_disk_evidence){.incarnation = old.incarnation + 1};
    membership_load(q, &old);
    /* Such a master would wait for a leader to admit it, and there is none if a majority has lost the file. */
    if (was_deleted && membership_is_catching_up(q))
        return error_set(
            err, E_CORRUPT,
            "past: the file is missing, so this master does not know whether it may vote");
    return 0;
}

int stale_disk_start(struct quorum *q, struct error *err)
{
    struct stale_disk_evidence *known = &q->stale_disk.known;
    uint64_t vote;
    int rc = stale_disk_load(q, err);
    if (rc) return rc;
    q->options.host->random(q->options.host, &known->start_id, sizeof known->start_id);
    store_hard_state_get(q->options.disk->store, &q->stale_disk.at_start.term, &vote);
    q->stale_disk.at_start.index = store_bounds(q->options.disk->store).last_index;
    rc = stale_disk_save(q, err);
    if (!rc) incarnations_record(q); /* A start whose count could not be saved is not listed. */
    return rc;
}

/* Returns E_DENIED if `is` has a lower term than `seen`, or fewer entries in the same term. */
static int stale_disk_check_log(const struct store_peer *is, const struct store_peer *seen,
                                struct error *err)
{
    if (is->term < seen->term)
        return error_set(err, E_DENIED, "it is in term %llu, but was seen in term %llu",
                         (unsigned long long)is->term, (unsigned long long)seen->term);
    if (is->term == seen->term && is->index < seen->index)
        return error_set(err, E_DENIED, "in term %llu it has entries up to %llu, but had %llu",
                         (unsigned long long)is->term, (unsigned long long)is->index,
                         (unsigned long long)seen->index);
    return 0;
}

/* Returns E_DENIED if `is` is behind `seen`, or has a different start ID for the same start. */
static int stale_disk_check(const struct store_peer *is, const struct store_peer *seen,
                            struct error *err)
{
    if (is->incarnation < seen->incarnation)
        return error_set(
            err, E_DENIED, "its data records %llu starts, but it was seen after start %llu",
            (unsigned long long)is->incarnation, (unsigned long long)seen->incarnation);
    if (is->incarnation == seen->incarnation && is->start_id != seen->start_id)
        return error_set(err, E_DENIED, "its start number %llu had a different ID",
                         (unsigned long long)is->incarnation);
    return stale_disk_check_log(is, seen, err);
}

void quorum_hello_write(struct quorum *q, uint64_t to, struct buf *out)
{
    struct store_peer now = stale_disk_current(q), none = {0},
                      *seen = stale_disk_seen(&q->stale_disk.known, quorum_member(q, to));
    if (!seen) seen = &none;
    const uint64_t fields[] = {now.incarnation,   now.start_id,   now.term,   now.index,
                               seen->incarnation, seen->start_id, seen->term, seen->index};
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        uint64_t field = htole64(fields[i]);
        buf_append(out, &field, sizeof field);
    }
    membership_write(q, out);
}

/* Records that this disk lacks data that peers rely on, and terminates the process. */
static void stale_disk_die(struct quorum *q, uint64_t from, const struct error *why)
{
    struct error err;
    q->stale_disk.known.refused = 1;
    if (stale_disk_save(q, &err)) trace_error("quorum", "%s", err.text);
    trace_fatal("quorum",
                "server %llu was restored from an older copy of its data, or lost it: server %llu "
                "says %s. If its disk is not mounted, mount it. %s",
                (unsigned long long)q->member, (unsigned long long)from, why->text,
                str_not_null(q->options.replace_advice));
}

/* Returns E_DENIED if a peer has seen more from this master than its disk holds, or has seen a start that this disk did
 * not make. Observations of earlier starts are compared with the disk as this start found it, because a leader may have
 * sent more since. */
static int stale_disk_check_own(const struct quorum *q, const struct store_peer *seen,
                                struct error *err)
{
    const struct store_peer now = stale_disk_current(q);
    uint64_t start_id =
        seen->incarnation < now.incarnation ? incarnations_start_id(q, seen->incarnation) : 0;
    if (start_id && start_id != seen->start_id)
        return error_set(err, E_DENIED, "its start number %llu had a different ID",
                         (unsigned long long)seen->incarnation);
    if (seen->incarnation < now.incarnation)
        return stale_disk_check_log(&q->stale_disk.at_start, seen, err);
    return stale_disk_check(&now, seen, err);
}

/* The process that sent the last hello has checked our earlier observations against its own disk, so its start can be
 * accepted. */
static void stale_disk_accept_start(const struct peer *p, struct store_peer *seen)
{
    seen->incarnation = p->hello.incarnation;
    seen->start_id = p->hello.start_id;
}

/* Checks the numbers that the peer reports about itself. Its start counts as seen once it has responded to our hello,
 * or has sent a frame after we responded to its hello. */
static int stale_disk_check_peer(struct quorum *q, uint64_t from, const uint64_t f[HELLO_NUMBERS],
                                 bool answer, struct error *err)
{
    uint64_t id = quorum_member(q, from);
    struct store_peer *seen = stale_disk_seen(&q->stale_disk.known, id);
    const struct store_peer theirs = {id, f[0], f[1], f[2], f[3]};
    struct error why;
    if (stale_disk_check(&theirs, seen, &why)) {
        mark(q, MARK_past_refused);
        return error_set(
            err, E_DENIED,
            "server %llu was restored from an older copy of its data, or lost it: %s; 'logship "
            "status' says how to replace it",
            (unsigned long long)id, why.text);
    }
    struct peer *p = peer_find(q, from);
    p->hello = theirs;
    /* The peer's last index is not recorded, because its last entries may still be replaced. */
    if (answer || theirs.incarnation == seen->incarnation) stale_disk_observe(q, p, theirs.term, 0);
    return 0;
}

int quorum_hello_check(struct quorum *q, uint64_t from, struct str bytes, bool answer,
                       struct error *err)
{
    uint64_t f[HELLO_NUMBERS], known_as;
    if (bytes.n < sizeof f) return error_set(err, E_INVALID, "malformed handshake message");
    struct str members = {bytes.p + sizeof f, bytes.n - sizeof f};
    int rc = membership_learn(q, members, &known_as, err);
    if (rc) return rc;
    if (q->lists_members && from == q->options.id)
        return error_set(err, E_GONE, "it was removed from the cluster");
    if (!peer_find(q, from))
        return roster_hello_has_list(members)
                   ? error_set(
                         err, E_DENIED,
                         "it has not been added to the cluster yet: 'logship master add' does that")
                   : error_set(err, E_INVALID, "malformed handshake message");
    memcpy(f, bytes.p, sizeof f);
    for (size_t i = 0; i < HELLO_NUMBERS; i++) f[i] = le64toh(f[i]);
    /* The peer's observations are about the master that it believes to hold our slot, which may be a predecessor. */
    const struct store_peer ours = {q->member, f[4], f[5], f[6], f[7]};
    struct error why;
    if (known_as == q->member && stale_disk_check_own(q, &ours, &why))
        stale_disk_die(q, from, &why);
    struct stale_disk_evidence before = q->stale_disk.known;
    bool changed = false;
    rc = membership_receive(q, from, members, &changed, err);
    if (!rc) rc = stale_disk_check_peer(q, from, f, answer, err);
    const struct store_peer *seen = stale_disk_seen(&q->stale_disk.known, quorum_member(q, from)),
                            *old = stale_disk_seen(&before, quorum_member(q, from));
    if (!rc) changed |= !old || old->incarnation != seen->incarnation;
    int saved = changed ? stale_disk_save(q, rc ? NULL : err) : 0;
    return rc ? rc : saved;
}

void stale_disk_observe(struct quorum *q, const struct peer *p, uint64_t term, uint64_t index)
{
    struct store_peer *seen = stale_disk_seen(&q->stale_disk.known, p->member);
    if (!seen || !p->hello.incarnation) return;
    stale_disk_accept_start(p, seen);
    if (term < seen->term) return;
    if (term > seen->term) seen->index = 0;
    seen->term = term;
    if (seen->index < index) seen->index = index;
}

struct saving {
    struct disk_job job;
    struct quorum *q;
    struct stale_disk_evidence evidence;
    uint64_t version;
    struct error err;
};

static int stale_disk_save_run(struct disk_job *job, struct store *s)
{
    struct saving *n = container_of(job, struct saving, job);
    return store_stale_disk_set(s, &n->evidence, n->version, &n->err);
}

static void stale_disk_save_done(struct disk_job *job, int status)
{
    struct saving *n = container_of(job, struct saving, job);
    struct quorum *q = n->q;
    if (status && n->err.code && !q->stale_disk.has_failed)
        trace_warn("quorum", "cannot store the last known state of the other masters: %s",
                   n->err.text);
    q->stale_disk.has_failed = status != 0;
    /* After a failure, nothing counts as saved, so the save is repeated even if nothing new is observed. */
    if (status) q->stale_disk.saved = (struct stale_disk_evidence){0};
    dispatch_begin(q);
    dispatch_job_done(q);
    q->stale_disk.saving = false;
    mem_free(n);
    dispatch_end(q);
}

/* Entries wait while the evidence is saved. On a slow disk, saves therefore take at most a tenth of the time, and do
 * not begin together with the entries that change the evidence. */
static bool stale_disk_is_save_due(struct quorum *q)
{
    enum { WAIT_WRITES = 10 };
    struct stale_disk *d = &q->stale_disk;
    const uint64_t now = now_ms(q);
    if (d->saving || memcmp(&d->known, &d->saved, sizeof d->known) == 0) {
        d->unchanged_ms = now;
        return false;
    }
    return now - d->saved_ms >= SAVE_MS && now - d->unchanged_ms >= WAIT_WRITES * disk_delay_ms(q);
}

void stale_disk_tick(struct quorum *q)
{
    if (!stale_disk_is_save_due(q)) return;
    struct saving *n = mem_new(struct saving);
    *n = (struct saving){
        .q = q, .evidence = q->stale_disk.known, .version = ++q->stale_disk.version};
    n->job = (struct disk_job){
        .type = DISK_CALL, .call = stale_disk_save_run, .done = stale_disk_save_done};
    q->stale_disk.saved = q->stale_disk.known;
    q->stale_disk.saved_ms = now_ms(q);
    q->stale_disk.saving = true;
    dispatch_submit_job(q, &n->job);
}
