/* Gives a simulated master the role that its site file demands, as src/master/process/site_role.c does. */
#include "sites/site_sim.h"

const struct seal_keys cluster_seal_keys = {1, {"the same for all masters of all"}};
static const struct seal_keys wrong_seal_keys = {1, {"the file of some other cluster "}};

struct master_process *process_pick(struct sim *s)
{
    struct sim_master *m = NULL;
    for (unsigned tries = 0; tries < 20 && (!m || m->absent); tries++)
        m = &s->masters[random_below(s, s->master_count)];
    return m->process;
}

struct master_process *process_find_leader(struct sim *s, const struct branch *b)
{
    struct master_process *best = NULL;
    for (unsigned i = 0; i < s->master_count; i++) {
        struct master_process *proc = s->masters[i].process;
        if (!proc || !system_leads(proc->core.system) || (b && proc->site->branch != b)) continue;
        if (!best || proc->site->branch->number > best->site->branch->number ||
            (proc->site->branch == best->site->branch &&
             proc->core.elected_term > best->core.elected_term))
            best = proc;
    }
    return best;
}

void machine_retire(struct sim_master *m, const char *why)
{
    master_crash(m, why);
    m->absent = true;
    m->excluded = m->tainted = m->leaving = false;
}

void machine_clear(struct sim_master *m)
{
    struct machine *machine = machine_of(m);
    machine_retire(m, "its disk is emptied");
    losses_read(m);
    disk_clear(m);
    machine->branch = machine->heard = NULL;
    machine->voted = machine->waits_to_follow = false;
    machine->image_key = machine->unlisted_since_us = 0;
    m->added = true;
}

static void restart_now(void *arg)
{
    struct master_process *proc = arg;
    struct sim_master *m = proc->m;
    struct sim *s = m->sim;
    sim_log(s, "%s starts again in its new role", m->name);
    sim_committer_drain(&proc->committer, false);
    process_end(m, false);
    master_start_later(m, random_between(s, 5 * MS, 50 * MS));
}

static void restart_soon(struct core *core)
{
    struct master_process *proc = container_of(core, struct master_process, core);
    struct sim *s = proc->m->sim;
    sim_after(s, proc, random_chance(s, 300) ? 500 * MS : random_between(s, 1, 5 * MS), restart_now,
              proc);
}

/* A change of role takes a few dozen file calls, and more than a hundred if it saves lost changes. */
static void crash_in_role_change(struct master_process *proc)
{
    struct sim_master *m = proc->m;
    struct sim *s = m->sim;
    mem_auto struct site_file *f = mem_new(struct site_file);
    if (s->faults_over || !s->profile.weight[FAULT_DISK_CRASH] || site_file_load(m->dir, f, NULL) ||
        !f->follows || (!f->rewind_step && !site_view_find_founder(&f->view, f->key)) ||
        !random_chance(s, 500) || !fault_begins(s, FAULT_DISK_CRASH))
        return;
    medium_freeze(m->medium, random_below(s, f->rewind_step == SITE_REWIND_SAVE ? 120 : 30));
}

static void configure_role(struct master_process *proc, struct core_options *o, uint64_t id)
{
    struct sim_master *m = proc->m;
    struct machine *machine = machine_of(m);
    const struct site_file *f = &proc->site->options.start.file;
    if (!f->follows && !f->id && !m->added) return;
    o->servers = &machine->server;
    o->node_addresses = &machine->node_address;
    o->server_count = 1;
    o->id = f->follows ? 1 : id;
    o->joins = !f->follows;
}

static void configure_keys(const struct sim_master *m, struct core_options *o)
{
    const struct seal_keys *keys = machine_has_wrong_key(m) ? &wrong_seal_keys : &cluster_seal_keys;
    o->peer_status.seal_key =
        fingerprint_of((struct str){(const char *)keys->keys[0], SEAL_KEY_BYTES}, o->cluster);
    o->opens_secret = seal_can_decrypt;
    o->opens_ctx = (void *)keys;
}

/* A master that has learned of its removal refuses to start, which is no defect. */
static void allow_refusal(struct master_process *proc)
{
    struct stale_disk_evidence evidence;
    if (proc->m->leaving && !store_stale_disk_get(proc->store, &evidence, NULL) &&
        evidence.refused == STALE_DISK_REMOVED && !proc->site->options.start.file.follows)
        proc->m->tainted = true;
}

int site_process_configure(struct master_process *proc, struct core_options *o, struct error *err)
{
    struct sim_master *m = proc->m;
    struct sim *s = m->sim;
    struct machine *machine = machine_of(m);
    struct site_process *p = proc->site = mem_new(struct site_process);
    struct store_identity identity = {.cluster = SIM_CLUSTER, .server_id = m->id};
    p->proc = proc;
    p->options = (struct site_options){.net = &p->net, .dir = m->dir, .restart = restart_soon};
    losses_note_rewind(proc);
    crash_in_role_change(proc);
    int rc = site_start(proc->store, m->dir, &identity, &proc->host,
                        !(s->guards_off & GUARD_SITE_LOST), &p->options.start, err);
    if (rc) return rc;
    const struct site_file *f = &p->options.start.file;
    p->branch = f->view.origin ? branch_of_view(s, &f->view) : machine->branch;
    if (machine->heard && machine->heard != p->branch && branch_descends(machine->heard, p->branch))
        sim_fail(s, "%s has forgotten that branch %u replaced branch %u", m->name,
                 machine->heard->number, p->branch->number);
    if (!f->follows && machine_has_wrong_key(m))
        sim_fail(s, "%s has another seal key, and takes over", m->name);
    allow_refusal(proc);
    configure_role(proc, o, identity.server_id);
    configure_keys(m, o);
    o->sites = &p->options;
    o->reviewer = NULL;
    memcpy(o->peer_status.api_address, machine->api, sizeof machine->api);
    memcpy(o->peer_status.node_address, machine->node, sizeof machine->node);
    site_calls_init(proc);
    raft_links_init(proc, o);
    if (f->follows) o->net = NULL;
    sim_log(s, "%s %s branch %u as m%" PRIu64 " at entry %" PRIu64, m->name,
            f->follows ? "follows" : "votes in", p->branch->number, identity.server_id,
            store_bounds(proc->store).last_index);
    return 0;
}

void site_process_opened(struct master_process *proc)
{
    branches_subscribe(proc);
}

void site_process_started(struct master_process *proc)
{
    if (!proc->core.follows) raft_links_start(proc);
    site_nodes_attach(proc);
    watchers_listen(proc);
    process_wake(proc);
}

void site_process_check(struct master_process *proc)
{
    struct site_process *p = proc->site;
    struct machine *machine = machine_of(proc->m);
    const struct sites *sites = proc->core.sites;
    struct branch *known =
        sites->file.view.origin ? branch_of_view(proc->m->sim, &sites->file.view) : p->branch;
    if (!sites->is_unsaved) machine->heard = known;
    if (known != p->branch && proc->core.follows && !sites->file.rewind_step) {
        p->branch = known;
        p->checked_index = 0;
    }
    if (known != p->branch && !p->is_fenced) {
        p->is_fenced = true;
        p->fenced_at = proc->core.world->revision;
    }
    machine->branch = p->branch;
    machine->voted = !proc->core.follows;
    branches_check_process(proc);
    rogue_check_process(proc);
}
