/* The committed log. The first master that applies an entry defines what the entry does; all
 * others must do the same. */
#include "sim.h"

static void *truth_grow(void *array, size_t *capacity, size_t need, size_t size)
{
    if (need < *capacity) return array;
    size_t more = *capacity ? *capacity * 2 : 1024;
    while (more <= need) more *= 2;
    array = mem_resize(array, more * size);
    memset((char *)array + *capacity * size, 0, (more - *capacity) * size);
    *capacity = more;
    return array;
}

struct fact *truth_record(struct sim *s, uint64_t revision)
{
    struct truth *t = &s->truth;
    t->info = truth_grow(t->info, &t->fact_capacity, revision, sizeof *t->info);
    return &t->info[revision];
}

struct seen_request {
    struct request_id id;
    uint64_t index, revision;
};

static void truth_request_seen(struct sim *s, const struct fact *f)
{
    static const struct request_id none;
    if (memcmp(&f->request, &none, sizeof none) == 0) return;
    struct seen_request *r = map_get(&s->truth.requests, &f->request, sizeof f->request);
    if (r && r->index != f->index)
        sim_fail(s, "a request was carried out twice: at revision %llu and at %llu",
                 (unsigned long long)r->revision, (unsigned long long)f->revision);
    if (!r) {
        r = mem_new(struct seen_request);
        *r = (struct seen_request){f->request, f->index, f->revision};
        map_put(&s->truth.requests, &r->id, sizeof r->id, r);
    }
    r->revision = f->revision;
    if (!lie_now(s, LIE_REQUEST_TWICE)) return;
    r->index--;
    truth_request_seen(s, f);
}

uint64_t truth_request(struct sim *s, const struct request_id *id)
{
    struct seen_request *r = map_get(&s->truth.requests, id, sizeof *id);
    return r ? r->revision : 0;
}

/* The key and the value, if this object is a config map that clients write. */
static void truth_key(const struct change *c, struct fact *f)
{
    const struct object *o = c->after ? c->after : c->before;
    f->key = -1;
    uint64_t key;
    /* "k0", "k1", ...; controllers create others, such as kube-root-ca.crt. */
    struct str name = object_name(o);
    if (o->id->kind != kind_configmap || !str_starts(name, "k") ||
        !str_to_u64((struct str){name.p + 1, name.n - 1}, &key))
        return;
    f->key = (int)key;
    f->exists = c->after != NULL;
    uint64_t value = 0;
    if (c->after) str_to_u64(mp_str(doc_path(c->after->body, "data.v")), &value);
    f->value = value;
}

/* Subscribers are not told of events that change only the past. */
static void truth_note_past(struct sim *s, const struct world *w)
{
    for (uint64_t next;
         (next = s->truth.revision + 1) == w->drop.revision || next == world_last_erasure(w);) {
        bool drops = next == w->drop.revision;
        s->truth.revision = next;
        *truth_record(s, next) = (struct fact){
            .revision = next, .key = -1, .type = drops ? EVENT_PAST_DROPPED : EVENT_ERASED};
        sim_log(s, "  r%llu %s", (unsigned long long)next,
                event_type_name(truth_record(s, next)->type));
    }
}

static void truth_changed(struct subscriber *sub, const struct change *c)
{
    struct master_process *proc = container_of(sub, struct master_process, observer);
    struct sim *s = proc->m->sim;
    struct fact f = {.revision = c->revision,
                     .index = proc->core.world->index,
                     .request = c->txn->request,
                     .type = c->type,
                     .time_ms = c->time_ms,
                     .folded_us = s->now_us};
    truth_note_past(s, proc->core.world);
    struct fact *known = truth_record(s, c->revision);
    truth_key(c, &f);
    if (known->revision && lie_now(s, LIE_FOLD_OTHER)) f.value++;
    if (!known->revision) {
        if (lie_now(s, LIE_REVISION_GAP)) s->truth.revision--;
        if (c->revision != s->truth.revision + 1)
            sim_fail(s, "revision %llu comes after %llu", (unsigned long long)c->revision,
                     (unsigned long long)s->truth.revision);
        s->truth.revision = c->revision;
        /* Not the real index, but unique for the entry that is being applied. */
        f.index = s->truth.index + 1;
        if (c->after) f.body = *doc_digest(c->after->body);
        object_history_add(s, c, &f);
        *known = f;
        known[-1].is_partial = known[-1].history == f.history && known[-1].index == f.index &&
                               known[-1].type != EVENT_CONDITION;
        truth_request_seen(s, known);
        const struct object *o = c->after ? c->after : c->before;
        sim_log(s, "  r%llu %s %s %.*s by %.*s", (unsigned long long)c->revision,
                event_type_name(c->type), o->id->kind->key, (int)o->id->name_len, o->id->name,
                (int)c->txn->user.n, c->txn->user.p);
        admission_check(s, c);
        kubernetes_rules_check(proc, c);
        nodes_check(proc, c);
        odd_master_check(s, c);
        clocks_check(s, c);
        quotas_check(proc, c);
        workloads_check(proc, c);
    } else if (known->key != f.key || known->type != f.type || known->value != f.value ||
               memcmp(&known->request, &f.request, sizeof f.request) != 0) {
        sim_fail(s, "%s applies another event at revision %llu", proc->m->name,
                 (unsigned long long)c->revision);
    }
}

/* The index of a keyframe may be higher than that of the last entry with events, because barriers
 * have no events. */
static void truth_state(struct master_process *proc, bool restored)
{
    struct sim *s = proc->m->sim;
    struct truth *t = &s->truth;
    struct world *w = proc->core.world;
    t->states = truth_grow(t->states, &t->state_capacity, w->revision, sizeof *t->states);
    struct state_at *at = &t->states[w->revision];
    if (restored && lie_now(s, LIE_RESTORE_UNKNOWN)) at->index = 0;
    if (restored && !at->index && w->revision)
        sim_fail(s, "%s restores revision %llu, which no master has applied", proc->m->name,
                 (unsigned long long)w->revision);
    if (!at->index && w->revision) {
        s->counts.entries++;
        t->index = w->index;
        *at = (struct state_at){w->index, w->digest};
        sim_mix(s, "fold", &w->digest, sizeof w->digest);
        devices_check(s, w);
    }
    if (lie_now(s, LIE_STATE_OTHER)) memset(&at->digest, 1, sizeof at->digest);
    if (!w->revision || (at->index == w->index && digest_equal(&at->digest, &w->digest))) return;
    if (restored && digest_equal(&at->digest, &w->digest)) return;
    sim_fail(s, "%s has another state at revision %llu (index %llu, was %llu)%s", proc->m->name,
             (unsigned long long)w->revision, (unsigned long long)w->index,
             (unsigned long long)at->index, restored ? " after a keyframe" : "");
}

static void truth_entry_done(struct subscriber *sub)
{
    struct master_process *proc = container_of(sub, struct master_process, observer);
    struct sim *s = proc->m->sim;
    const struct world *w = proc->core.world;
    truth_note_past(s, w);
    admission_check_entry_done(s);
    if (w->drop.revision > s->truth.last_drop) {
        s->truth.last_drop = w->drop.revision;
        retention_check_drop(proc);
    }
    if (!odd_master_folded(proc)) truth_state(proc, false);
}

static void truth_restored(struct subscriber *sub)
{
    struct master_process *proc = container_of(sub, struct master_process, observer);
    proc->m->sim->counts.restores++;
    truth_state(proc, true);
}

void truth_subscribe(struct master_process *proc)
{
    proc->observer = (struct subscriber){.name = "truth",
                                         .changed = truth_changed,
                                         .entry_done = truth_entry_done,
                                         .restored = truth_restored};
    world_subscribe(proc->core.world, &proc->observer);
}

/* After every event of a master: a term has one leader. (A master that applies beyond the commit
 * index stops itself, see raft/quorum/leadership.c.) */
void truth_check_process(struct master_process *proc)
{
    struct sim *s = proc->m->sim;
    struct truth *t = &s->truth;
    struct quorum_status q = quorum_status(proc->core.quorum);
    if (lie_now(s, LIE_APPLIED_AHEAD)) q.applied_index = q.commit_index + 1;
    if (q.applied_index > q.commit_index)
        sim_fail(s, "%s applied beyond the commit index", proc->m->name);
    if (strcmp(q.role, "leader") != 0) return;
    t->leaders = truth_grow(t->leaders, &t->leader_capacity, q.term, sizeof *t->leaders);
    if (t->leaders[q.term] && lie_now(s, LIE_TWO_LEADERS)) t->leaders[q.term]++;
    if (t->leaders[q.term] && t->leaders[q.term] != proc->m->id)
        sim_fail(s, "term %llu has two leaders: m%llu and %s", (unsigned long long)q.term,
                 (unsigned long long)t->leaders[q.term], proc->m->name);
    if (!t->leaders[q.term]) {
        s->counts.elections++;
        sim_log(s, "%s is leader of term %llu", proc->m->name, (unsigned long long)q.term);
    }
    t->leaders[q.term] = proc->m->id;
}
