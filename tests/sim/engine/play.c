/* One run of a seed from the beginning to the end. */
#include "disk/medium.h"
#include "faults/scenario.h"

#include <sys/stat.h>
#include <unistd.h>

void sim_open(struct sim *s, uint64_t seed)
{
    s->seed = s->random = seed;
    sim_random(s);
    sim_catch_signals(s);
    profile_draw(s);
    vnet_draw(s);
    disk_profile_draw(s);
    profile_draw_optional(s);
    if (s->sites) site_profile_draw(s);
    snprintf(s->root, sizeof s->root, "%s/logship-sim-%ld",
             access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp", (long)getpid());
    mkdir(s->root, 0700);
    /* Masters tell each other the paths of damaged files, so these must be the same in each run. */
    if (chdir(s->root)) sim_fail(s, "cannot enter %s", s->root);
    snprintf(s->root, sizeof s->root, "/proc/self/cwd");
    static const char *const addresses[] = {"m1:1", "m2:1", "m3:1", "m4:1", "m5:1",
                                            "m6:1", "m7:1", "m8:1", "m9:1"};
    if (!s->founders) s->founders = s->master_count;
    for (unsigned i = 0; i < s->master_count; i++) {
        struct sim_master *m = &s->masters[i];
        *m = (struct sim_master){.sim = s, .position = i, .id = i + 1};
        snprintf(m->name, sizeof m->name, "m%u", i + 1);
        m->absent = i >= s->founders;
        m->dir = mem_printf("%s/%s", s->root, m->name);
        m->medium = medium_new(m);
        int drift = (int)s->profile.drift_ppm;
        m->clock_ppm = (int)random_below(s, 2 * (uint64_t)drift + 1) - drift;
        s->servers[i] = (struct quorum_server){i + 1, addresses[i]};
        s->node_addresses[i] = addresses[i];
    }
    file_calls_begin(s);
}

/* Starts the masters and waits for a working cluster, before the first fault. */
static void sim_form_cluster(struct sim *s)
{
    s->faults_over = true;
    for (unsigned i = 0; i < s->master_count; i++) master_start(&s->masters[i]);
    for (unsigned n = 0;; n++) {
        sim_run(s, 100 * MS);
        struct sim_master *leader = sim_leader(s);
        if (leader && world_get(leader->process->core.world, kind_namespace, NULL, STR("default")))
            break;
        if (n == 300) sim_fail(s, "no working cluster within 30 s");
    }
    s->faults_over = false;
}

void sim_behavior(struct sim *s)
{
    if (s->sites) return site_profile_play(s);
    sim_form_cluster(s);
    kubelets_start(s);
    clients_start(s);
    eraser_start(s);
    if (s->workloads) workload_rules_start(s);
    if (s->admission) admission_rules_start(s);
    if (!s->raft_only) api_clients_start(s);
    disk_readers_start(s);
    repair_checks_start(s);
    faults_start(s);
    if (s->clocks_jump) clock_jumps_start(s);
    scenario_start(s);
    operator_start(s);
    member_operator_start(s);
    if (s->scenario && s->scenario->play) s->scenario->play(s);
    sim_run(s, s->profile.duration_us);
    convergence_check(s);
    bool keeps_entries = !s->keep_past && !s->compression_limits;
    if (s->profile.weight[FAULT_DAMAGE] && keeps_entries) repairs_check_loss(s);
    for (unsigned i = 0; i < s->master_count; i++)
        if (s->masters[i].process) master_crash(&s->masters[i], "the end");
    disks_check(s);
}
