/* Masters repair their files, and say so until they have. The checker verifies a copy of each damaged disk, so it does
 * not depend on what the master has noticed.
 *
 *   - A master whose history is damaged or incomplete reports a problem within two scrub rounds.
 *   - No master reports damage that the run has not caused, or a loss while a good copy exists.
 *   - After the faults, every master has all retained history again.
 *   - An entry that is then destroyed on all masters is reported by each, with exactly its revisions. */
#include "disk/medium.h"
#include "history/repair/loss.h"
#include "master/core/core_internal.h"
#include "raft/recovery.h"

#include <stdio.h>

enum {
    LOOK_US = 500 * MS,
    /* A note must wait for a bulk thread and for other repairs before it is confirmed. */
    CONFIRM_US = 15 * US,
    LOSS_WITHIN_US = 60 * US,
    SCRUB_BYTES_S = 64 << 20,
    SCRUB_ROUND_MS = 1000,
};

void repairs_note_damage(struct sim_master *m)
{
    m->damaged = m->was_damaged = true;
    m->repair_watch = (struct repair_watch){0};
}

static void keep_first_problem(void *first, bool damage, const char *line)
{
    if (damage && !((struct error *)first)->code) error_set(first, E_CORRUPT, "%s", line);
}

/* The two copies in `slots` and `past` are only compared at a start, so damage to one of them does not count. */
static int verify_copy(struct sim_master *m, struct error *err)
{
    mem_auto char *dir = mem_printf("%s/verified", m->sim->root);
    struct store_options options = {.dir = dir, .check_only = true, .no_fork = true};
    struct store *store;
    m->sim->running = NULL;
    disk_copy(m->dir, dir);
    int rc = store_open(&store, &options, err);
    if (rc) return rc;
    (void)store_verify(store, keep_first_problem, err, NULL);
    store_close(store);
    if (m->copy_damaged && (strstr(err->text, "slots:") || strstr(err->text, "past:")))
        *err = (struct error){0};
    if (err->code) return err->code;
    options = (struct store_options){.dir = dir, .read_only = true, .no_fork = true};
    if ((rc = store_open(&store, &options, err))) return rc;
    rc = loss_check_beginning(store, err);
    store_close(store);
    if (!rc) *err = (struct error){0};
    return rc;
}

static bool reports_problem(const struct sim_master *m)
{
    const struct health_problems *p = &m->process->core.health_problems;
    return m->sim->lie != LIE_DAMAGE_SILENT &&
           (p->of[HEALTH_DAMAGE].effects || p->of[HEALTH_LOST_PAST].effects ||
            p->of[HEALTH_RECOVERY].effects);
}

static void check_silence(struct sim_master *m, const struct error *found)
{
    struct sim *s = m->sim;
    struct repair_watch *w = &m->repair_watch;
    struct gate_scrub scrub;
    scrub_job_report(m->process->core.scrub, &scrub);
    bool is_hindered = m->process->paused_until > s->now_us ||
                       m->process->committer.stuck_until > s->now_us ||
                       disk_failed_since(m, m->process->born_us);
    if (w->incarnation != m->process->incarnation || reports_problem(m) || is_hindered)
        *w = (struct repair_watch){m->process->incarnation, scrub.rounds, 0};
    if (scrub.rounds >= w->rounds + 2 && !w->scrubbed_us) w->scrubbed_us = s->now_us;
    if (w->scrubbed_us && s->now_us - w->scrubbed_us > CONFIRM_US)
        sim_fail(s, "%s says that all is well, but: %s", m->name, found->text);
}

static void check_alarms(struct sim_master *m)
{
    struct sim *s = m->sim;
    size_t count;
    mem_auto struct store_damage *notes = store_list_damage(m->process->store, &count);
    if (lie_now(s, LIE_DAMAGE_ALARM))
        sim_fail(s, "%s reports damage that does not exist: a lie", m->name);
    for (size_t i = 0; i < count; i++) {
        if (notes[i].is_lost && !s->loses_entry)
            sim_fail(s, "%s gives up history that has a good copy: %s", m->name, notes[i].why.text);
        if (notes[i].is_confirmed && notes[i].place != DAMAGE_BEGINNING && !m->was_damaged &&
            !disk_failed_since(m, m->process->born_us))
            sim_fail(s, "%s reports damage that does not exist: %s", m->name, notes[i].why.text);
    }
}

/* Returns what is still wrong with the master's files, or NULL. */
static const char *check_master(struct sim_master *m)
{
    static struct error found;
    const struct core *core = &m->process->core;
    found = (struct error){0};
    if (core->recovers) return "it cannot start";
    if (!verify_copy(m, &found) && m->was_damaged &&
        (m->sim->lie == LIE_DAMAGE_SILENT || m->sim->lie == LIE_DAMAGE_STAYS))
        error_set(&found, E_CORRUPT, "a lie");
    if (found.code && core->options.scrub_bytes_s && m->sim->lie != LIE_DAMAGE_STAYS)
        check_silence(m, &found);
    if (found.code) return found.text;
    if (quorum_log(core->quorum).floor.term) return "it lacks the end of its log";
    if (reports_problem(m)) return "it still reports a problem";
    /* Damage that no reader can notice yet may be in a page that the writer will use. */
    m->damaged = m->tainted && m->damaged && !m->sim->faults_over;
    return NULL;
}

static bool is_checked(const struct sim_master *m)
{
    return m->process && !m->excluded && !m->disk_replaced && !m->leaving && !m->medium->frozen;
}

static void look(void *arg)
{
    struct sim *s = arg;
    for (struct sim_master *m = s->masters; m < s->masters + s->master_count; m++) {
        if (is_checked(m)) check_alarms(m);
        if (is_checked(m) && m->damaged && !m->tainted && !s->loses_entry) check_master(m);
    }
    sim_after(s, NULL, LOOK_US, look, s);
}

void repair_checks_start(struct sim *s)
{
    look(s);
}

/* Only the scrub finds damage in files that nothing reads. */
static void start_scrub(struct sim_master *m)
{
    struct core_options *o = &m->process->core.options;
    if (o->scrub_bytes_s) return;
    o->scrub_bytes_s = SCRUB_BYTES_S;
    o->scrub_round_ms = SCRUB_ROUND_MS;
}

const char *repairs_unfinished(struct sim *s)
{
    static char why[600];
    static uint64_t next_us;
    bool has_damage = false;
    if (s->now_us < next_us) return why;
    for (unsigned i = 0; i < s->master_count; i++) has_damage |= s->masters[i].was_damaged;
    for (struct sim_master *m = s->masters; m < s->masters + s->master_count; m++) {
        if (!is_checked(m) || (!has_damage && !s->counts.restores && !reports_problem(m))) continue;
        if (m->was_damaged) start_scrub(m);
        const char *problem = check_master(m);
        if (!problem) continue;
        snprintf(why, sizeof why, "%s: %s", m->name, problem);
        next_us = s->now_us + LOOK_US;
        return why;
    }
    return NULL;
}

static bool all_report_loss(struct sim *s, const char *revisions)
{
    for (struct sim_master *m = s->masters; m < s->masters + s->master_count; m++) {
        const char *text = m->process->core.health_problems.of[HEALTH_LOST_PAST].text;
        if (!text || !strstr(text, revisions) || s->lie == LIE_LOSS_SILENT) return false;
    }
    return true;
}

void repairs_check_loss(struct sim *s)
{
    char text[80];
    uint64_t first = 1 + random_below(s, s->truth.revision), last = first;
    const uint64_t index = truth_record(s, first)->index;
    while (first > 1 && truth_record(s, first - 1)->index == index) first--;
    while (last < s->truth.revision && truth_record(s, last + 1)->index == index) last++;
    snprintf(text, sizeof text, first == last ? "revision %llu (" : "revisions %llu to %llu (",
             (unsigned long long)first, (unsigned long long)last);
    s->running = NULL;
    s->loses_entry = true;
    /* A running master has the entries of its write-ahead log in memory, so they are moved into a segment first. */
    for (struct sim_master *m = s->masters; m < s->masters + s->master_count; m++)
        if (store_check_newest(m->process->store, NULL) || !damage_one_entry(m, index))
            sim_fail(s, "%s lacks entry %llu", m->name, (unsigned long long)index);
    for (const uint64_t end = s->now_us + LOSS_WITHIN_US; !all_report_loss(s, text);
         sim_run(s, LOOK_US))
        if (s->now_us > end) sim_fail(s, "not every master reports the loss of %s)", text);
}
