/* Defines the profiles `sites`, `rivals`, `switches` and `rogue`, and runs one of their seeds. */
#include "sites/site_sim.h"

#include "base/files.h"
#include "store/compression/schedule.h"

#include <ftw.h>

enum { SWITCHES = 10, FAULTS_UNTIL_US = 50 * US, SWITCHES_WITHIN_US = 200 * US, QUIET_US = 8 * US };

bool site_profile_choose(struct sim *s, const char *name)
{
    static struct site_sim sites; /* Each seed runs in a process of its own. */
    static const char *const names[] = {[PROFILE_SITES] = "sites",
                                        [PROFILE_RIVALS] = "rivals",
                                        [PROFILE_SWITCHES] = "switches",
                                        [PROFILE_ROGUE] = "rogue"};
    for (unsigned i = 0; i < COUNT_OF(names); i++) {
        if (strcmp(names[i], name) != 0) continue;
        s->sites = &sites;
        s->sites->profile = (enum site_profile)i;
        return true;
    }
    return false;
}

/* The last two kinds can make a switch stay closed, which only a promotion resolves. */
static void draw_faults(struct sim *s)
{
    static const enum fault kinds[] = {FAULT_CRASH,      FAULT_CRASH_LEADER, FAULT_PAUSE,
                                       FAULT_ISOLATE,    FAULT_ONE_WAY,      FAULT_CLOCK,
                                       FAULT_DISK_STUCK, FAULT_DISK_FULL,    FAULT_DISK_CRASH,
                                       FAULT_DISK_FAILS, FAULT_DISK_WIPED,   FAULT_DISK_OLD};
    struct profile *p = &s->profile;
    bool only_switches = s->sites->profile == PROFILE_SWITCHES;
    for (size_t i = 0; i < COUNT_OF(kinds) - (only_switches ? 2 : 0); i++)
        p->weight[kinds[i]] = random_chance(s, 600) ? (unsigned)random_between(s, 1, 10) : 0;
    p->fault_every_us =
        random_between(s, s->sites->profile == PROFILE_SITES ? 500 * MS : 2 * US, 4 * US);
    p->loss = random_chance(s, 400) ? (unsigned)random_below(s, 80) : 0;
    p->repeat = random_chance(s, 400) ? (unsigned)random_below(s, 300) : 0;
    p->delay_max += random_chance(s, 300) ? random_below(s, 80 * MS) : 0;
    p->disk_max += random_chance(s, 300) ? random_below(s, 50 * MS) : 0;
    s->sites->falsified = random_chance(s, 300) ? 20 : 0;
}

static void draw_storage(struct sim *s)
{
    static const struct compression_limits limits = {
        .start_bytes = 64 << 10, .quiet_bytes = 1 << 20, .quiet_ms = 1000, .busy_ms = 2000};
    s->segment_bytes = 64 << 10;
    /* With small pieces, standby masters have several ranges in flight. */
    if (s->seed % 3 == 0) s->piece_bytes = 2 << 10;
    s->keyframe_entries = random_between(s, 20, random_chance(s, 400) ? 60 : 600);
    s->trailing_entries = random_between(s, 2, 100);
    if (random_chance(s, 300)) s->compression_limits = &limits;
    if (random_chance(s, 300))
        s->keep_past = random_chance(s, 500) ? "3s,configmaps=forever,leases=1s" : "8s,leases=1s";
}

void site_profile_draw(struct sim *s)
{
    struct site_sim *x = s->sites;
    s->profile = (struct profile){.delay_min = 100,
                                  .delay_max = 3 * MS,
                                  .disk_min = 100,
                                  .disk_max = 3 * MS,
                                  .fault_every_us = US,
                                  .duration_us = random_between(s, 15 * US, 35 * US),
                                  .drift_ppm = 100,
                                  .think_us = random_between(s, 50 * MS, 250 * MS)};
    s->client_count = s->node_count = 0;
    s->scrub_bytes_s = 0;
    s->election_ms = 500;
    x->site_count = 2 + random_chance(s, 500);
    bool has_wrong_key = x->site_count == 3 && x->profile == PROFILE_SITES && random_chance(s, 250);
    x->wrong_key_site = has_wrong_key ? 2 : -1;
    s->master_count = x->site_count * SITE_MACHINES;
    s->founders = (unsigned)random_between(s, 1, SITE_MACHINES);
    x->branches[x->branch_count++].voters = s->founders;
    draw_storage(s);
    if (x->profile != PROFILE_ROGUE) draw_faults(s);
}

static void machines_open(struct sim *s)
{
    unsigned followers = 0;
    bool has_wrong_clocks = s->profile.weight[FAULT_CLOCK] && random_chance(s, 400);
    for (unsigned i = 0; i < s->master_count; i++) {
        struct machine *m = &s->sites->machines[i];
        snprintf(m->api, sizeof m->api, "m%u:6443", i + 1);
        snprintf(m->node, sizeof m->node, "m%u:7443", i + 1);
        snprintf(m->peer, sizeof m->peer, "m%u:2380", i + 1);
        m->server = (struct quorum_server){1, m->peer};
        m->node_address = s->node_addresses[i] = m->node;
        m->branch = &s->sites->branches[0];
        s->servers[i].address = m->peer;
        if (i && i % SITE_MACHINES == 0) followers = (unsigned)random_between(s, 1, SITE_MACHINES);
        if (i == SITE_MACHINES && s->sites->profile == PROFILE_RIVALS) followers = SITE_MACHINES;
        if (has_wrong_clocks && random_chance(s, 500))
            fault_set_clock(&s->masters[i], (int64_t)random_below(s, 2 * HOUR_MS) - HOUR_MS);
        m->waits_to_follow = i % SITE_MACHINES < followers;
        master_start_later(&s->masters[i], 1);
    }
}

/* The first Secret comes before the first follower, so that a wrong key has something to fail on. */
static void cluster_form(struct sim *s)
{
    struct master_process *leader = NULL;
    s->faults_over = true;
    machines_open(s);
    while (!leader || !world_get(leader->core.world, kind_namespace, NULL, STR("default"))) {
        if (s->now_us > 30 * US) sim_fail(s, "no working cluster within 30 s");
        sim_run(s, 100 * MS);
        leader = process_find_leader(s, NULL);
    }
    writers_send_secret(leader);
    writers_start(s);
    sim_run(s, 1 * US);
    site_operator_start(s);
    watchers_start(s);
    site_nodes_start(s);
    sim_run(s, 2 * US);
    s->faults_over = false;
}

/* The faults may keep switches from succeeding, so they subside after a while. */
static void play_switches(struct sim *s, unsigned count)
{
    for (uint64_t end_us = s->now_us + SWITCHES_WITHIN_US; s->sites->counts.switches < count;) {
        if (s->now_us > end_us) sim_fail(s, "only %u switches", s->sites->counts.switches);
        if (s->now_us > FAULTS_UNTIL_US) memset(s->profile.weight, 0, sizeof s->profile.weight);
        /* With tiny pieces, a slow link can carry less than the clients write, and a standby would never catch up. */
        if (s->now_us > FAULTS_UNTIL_US && s->piece_bytes)
            s->clients_active = s->now_us / US % 4 == 0;
        sim_run(s, 100 * MS);
    }
    s->clients_active = true;
}

/* Without other faults, the rogue must delay no write and add nothing to the log. Switches must still work. */
static void play_rogue(struct sim *s)
{
    enum { WRITE_WITHIN_US = 100 * MS };
    static const struct site_master rogue = {"south", ROGUE_API, "rogue:7443", "rogue:2380", 0};
    struct master_process *leader = process_find_leader(s, NULL);
    s->sites->operator_rests = true;
    rogue_start(s);
    site_operator_register(leader, &rogue, NULL);
    sim_run(s, 3 * US);
    uint64_t listed = sites_secret_find(leader->core.world)->revision;
    s->sites->longest_write_us = 0;
    sim_run(s, QUIET_US);
    if (leader->dead || !system_leads(leader->core.system) || !s->sites->longest_write_us ||
        s->sites->longest_write_us > WRITE_WITHIN_US)
        sim_fail(s, "a follower has delayed the leading site");
    if (!site_peer_find(leader->core.sites, ROGUE_API) ||
        sites_secret_find(leader->core.world)->revision != listed)
        sim_fail(s, "a follower makes the leading site rewrite its list");
    s->sites->operator_rests = false;
    play_switches(s, 2);
}

static void check_wrong_key_is_reported(struct sim *s, struct master_process *leader)
{
    buf_auto struct buf problems = BUF_INIT;
    sim_run(s, 2 * US);
    sites_put_problems(leader->core.sites, &problems);
    for (unsigned i = 0; i < s->master_count; i++) {
        const struct sim_master *m = &s->masters[i];
        if (m->absent || !machine_has_wrong_key(m)) continue;
        const char *line = problems.len ? strstr(problems.data, machine_of(m)->api) : NULL;
        if (!line || !strstr(line, "key"))
            sim_fail(s, "the wrong key of %s is not reported", m->name);
    }
}

static int file_check_secret(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    buf_auto struct buf bytes = BUF_INIT;
    (void)st, (void)ftw;
    if (type == FTW_F && !files_read_all(path, &bytes, NULL) && bytes.len &&
        memmem(bytes.data, bytes.len, SECRET_TEXT, strlen(SECRET_TEXT)))
        sim_fail(sim_current, "%s holds a Secret in clear text", path);
    return 0;
}

static void check_disks(struct sim *s)
{
    for (unsigned i = 0; i < s->master_count; i++) {
        struct sim_master *m = &s->masters[i];
        bool follows = m->process && m->process->core.follows;
        master_crash(m, "the end");
        losses_read(m);
        if (!m->absent) disk_check(m);
        if (follows) nftw(m->dir, file_check_secret, 16, FTW_PHYS);
    }
}

void site_profile_play(struct sim *s)
{
    const struct site_sim *x = s->sites;
    cluster_form(s);
    site_faults_start(s);
    if (profile_promotes(s)) sim_run(s, s->profile.duration_us);
    if (x->profile == PROFILE_SWITCHES) play_switches(s, SWITCHES);
    if (x->profile == PROFILE_ROGUE) play_rogue(s);
    struct branch *last = site_repair(s);
    if (x->wrong_key_site >= 0) check_wrong_key_is_reported(s, process_find_leader(s, last));
    check_disks(s);
    losses_check(s, last);
    printf("%u switches, %u promotions, %u yields, %u removals, %u lost writes, %u watches from "
           "lost revisions, %u of %u welcomes refused\n",
           x->counts.switches, x->counts.promotions, x->counts.yields, x->counts.removals,
           x->counts.lost, x->counts.gone, x->counts.distrusted, x->counts.welcomes);
}
