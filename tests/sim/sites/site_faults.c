/* The faults of machines and of the network within and between sites. */
#include "sites/site_sim.h"

static void cut(struct sim *s, unsigned from, unsigned to, uint64_t us)
{
    uint64_t *until = &s->sites->cut_until[from][to];
    if (*until < s->now_us + us) *until = s->now_us + us;
}

/* Cuts the connections that leave the machines from `first` to `last`, those that enter them, or both. */
static void cut_machines(struct sim *s, unsigned first, unsigned last, bool out, bool in,
                         uint64_t us)
{
    sim_log(s, "m%u to m%u are cut off for %.3f s%s", first + 1, last + 1, (double)us / US,
            out && in ? ""
            : out     ? ", but can be called"
                      : ", but can call");
    for (unsigned i = first; i <= last; i++)
        for (unsigned other = 0; other < s->master_count; other++) {
            if (other >= first && other <= last) continue;
            if (out) cut(s, i, other, us);
            if (in) cut(s, other, i, us);
        }
}

void site_faults_cut_site(struct sim *s, unsigned site, uint64_t us)
{
    cut_machines(s, site * SITE_MACHINES, (site + 1) * SITE_MACHINES - 1, true, true, us);
}

void site_faults_cut_machine(struct master_process *proc, uint64_t us)
{
    if (proc) cut_machines(proc->m->sim, proc->m->position, proc->m->position, true, true, us);
}

static void fault_cut(struct sim_master *m, bool is_one_way, uint64_t us)
{
    struct sim *s = m->sim;
    bool is_site = random_chance(s, 500), out = !is_one_way || random_chance(s, 500);
    unsigned first = is_site ? m->position / SITE_MACHINES * SITE_MACHINES : m->position;
    cut_machines(s, first, is_site ? first + SITE_MACHINES - 1 : first, out, !is_one_way || !out,
                 us);
}

/* Only a follower loses its disk, and only while no takeover depends on it. */
static bool follower_is_spare(const struct sim_master *m)
{
    const struct sites *sites = m->process ? m->process->core.sites : NULL;
    return sites && m->process->core.follows && !sites->is_leaving &&
           process_find_leader(m->sim, m->process->site->branch);
}

static void follower_lose_disk(struct sim_master *m)
{
    if (!follower_is_spare(m)) return;
    machine_retire(m, "its disk is lost");
    machine_of(m)->waits_to_follow = true;
}

/* The first call makes a copy. A later one puts it back, unless the master has voted since, which its peers would
 * notice as in the other profiles. */
static void follower_restore_disk(struct sim_master *m)
{
    struct machine *machine = machine_of(m);
    if (!follower_is_spare(m)) return;
    mem_auto char *image = mem_printf("%s/image-%s", m->sim->root, m->name);
    uint64_t key = m->process->core.sites->file.key;
    master_crash(m, "to copy its disk");
    losses_read(m);
    if (machine->image_key == key) {
        sim_log(m->sim, "%s: an older copy of its disk is in its place", m->name);
        disk_copy(image, m->dir);
        machine->heard = NULL;
    } else {
        disk_copy(m->dir, image);
        machine->image_key = key;
    }
    master_start_later(m, random_between(m->sim, 10 * MS, 300 * MS));
}

static void fault_inject(struct sim *s, struct sim_master *m, enum fault kind)
{
    uint64_t us = random_between(s, 100 * MS, random_chance(s, 300) ? 10 * US : 2 * US);
    if (kind == FAULT_CRASH || kind == FAULT_CRASH_LEADER)
        fault_crash(m, "killed", us);
    else if (kind == FAULT_PAUSE)
        process_pause(m->process, us);
    else if (kind == FAULT_ISOLATE || kind == FAULT_ONE_WAY)
        fault_cut(m, kind == FAULT_ONE_WAY, us);
    else if (kind == FAULT_CLOCK)
        fault_set_clock(m, (int64_t)random_below(s, 2 * HOUR_MS) - HOUR_MS);
    else if (kind == FAULT_DISK_WIPED)
        follower_lose_disk(m);
    else if (kind == FAULT_DISK_OLD)
        follower_restore_disk(m);
    else
        disk_fault(s, m, kind, us);
}

static void fault_next(void *arg)
{
    struct sim *s = arg;
    unsigned sum = 0;
    enum fault kind = FAULT_NONE;
    if (s->faults_over) return;
    sim_after(s, NULL, random_below(s, 2 * s->profile.fault_every_us), fault_next, s);
    for (unsigned i = 0; i < FAULT_COUNT; i++) sum += s->profile.weight[i];
    if (!sum) return;
    for (uint64_t left = random_below(s, sum); left >= s->profile.weight[kind]; kind++)
        left -= s->profile.weight[kind];
    struct master_process *proc =
        kind == FAULT_CRASH_LEADER ? process_find_leader(s, NULL) : process_pick(s);
    if (proc && fault_begins(s, kind)) fault_inject(s, proc->m, kind);
}

void site_faults_start(struct sim *s)
{
    sim_after(s, NULL, s->profile.fault_every_us, fault_next, s);
}
