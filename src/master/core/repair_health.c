/* Reports damage, lost history and frequent repairs as health problems and metrics. */
#include "master/core/repair_job_internal.h"

#include "base/mem.h"
#include "base/metric_text.h"
#include "history/repair/accepted_loss.h"
#include "history/repair/loss.h"
#include "raft/recovery.h"

#include <inttypes.h>

enum { LOSSES_SHOWN = 4, FLOOR_PATIENCE_MS = 5000 };

static void report_recovery(struct repair_job *job)
{
    const struct error *obstacle = &job->outcome.obstacle;
    const enum advice_id id = obstacle->code == E_CORRUPT ? ADVICE_RESTORE_REST
                              : obstacle->code == E_GONE  ? ADVICE_RESTORE_BACKUP
                                                          : ADVICE_START_OTHERS;
    health_problem_set(
        &job->core->health_problems, HEALTH_RECOVERY, HEALTH_NOT_SERVING,
        ADVICE(id, .then = id == ADVICE_RESTORE_REST ? ADVICE(ADVICE_RESTORE_DIRECTORIES) : NULL),
        "it cannot start until its log is repaired: %s", obstacle->text);
}

/* Appends the ID to a list, and returns true, unless the operator has accepted that loss. */
static bool put_unaccepted(const struct repair_job *job, enum loss_kind kind,
                           struct log_range entries, struct buf *ids)
{
    enum { IDS_BYTES = 120 };
    const struct loss_id id = loss_id_of(kind, entries);
    if (loss_is_accepted(job->core->world, id)) return false;
    if (ids->len < IDS_BYTES) buf_printf(ids, "%s%s", ids->len ? " " : "", id.text);
    return true;
}

/* Returns whether the note is a loss that the operator has accepted. Otherwise `ids` receives those of its losses. */
static bool note_is_accepted(const struct repair_job *job, const struct store_damage *notes,
                             size_t count, const struct store_damage *n, struct buf *ids)
{
    const struct log_holes *holes = &job->outcome.holes;
    const struct log_range gap = {1, store_bounds(job->core->store).first_index - 1};
    if (!n->is_lost) return false;
    if (n->place == DAMAGE_BEGINNING) return !put_unaccepted(job, LOSS_OF_HISTORY, gap, ids);
    /* The note's segment ends before that of any later note. */
    uint64_t end = UINT64_MAX;
    for (size_t i = 0; i < count; i++)
        if (notes[i].place == DAMAGE_SEGMENT && notes[i].number > n->number &&
            notes[i].number < end)
            end = notes[i].number;
    bool has_holes = false;
    for (const struct log_hole *h = holes->items; h < holes->items + holes->count; h++) {
        if (!h->is_final || h->entries.last < n->number || h->entries.first >= end) continue;
        has_holes = true;
        put_unaccepted(job, LOSS_OF_ENTRIES, h->entries, ids);
    }
    return has_holes && !ids->len;
}

static void put_loss(struct buf *lines, enum advice_id first, const struct buf *ids,
                     const char *text)
{
    const struct advice accept = {.id = ADVICE_ACCEPT_LOSS, .subject = ids->data};
    advice_put_problem(lines, ADVICE(first, .then = ids->len ? &accept : NULL), "%s", text);
}

/* The loss is reported for as long as the history around it is kept. */
static void put_lost_end(const struct repair_job *job, struct buf *lines)
{
    const struct lost_end *lost =
        job->end_is_settled && job->lost.first_index ? &job->lost : &job->outcome.record.lost;
    buf_auto struct buf text = BUF_INIT, ids = BUF_INIT;
    if (!lost->first_index || lost->first_index < store_bounds(job->core->store).first_index ||
        !put_unaccepted(job, LOSS_OF_END, (struct log_range){lost->first_index, lost->last_index},
                        &ids))
        return;
    loss_put_end(lost, &text);
    put_loss(lines, ADVICE_CHECK_LOST, &ids, text.data);
}

/* A copy of these entries has turned up, but only after the cluster had gone on without them. */
static void put_bridged(const struct repair_job *job, struct buf *lines)
{
    const struct log_range entries = {job->outcome.record.bridged_first,
                                      job->outcome.record.bridged_last};
    buf_auto struct buf ids = BUF_INIT;
    if (entries.last < store_bounds(job->core->store).first_index ||
        !put_unaccepted(job, LOSS_OF_ENTRIES, entries, &ids))
        return;
    mem_auto char *text = mem_printf("the cluster's state was computed without the log entries "
                                     "%" PRIu64 " to %" PRIu64,
                                     entries.first, entries.last);
    put_loss(lines, ADVICE_CHECK_LOST, &ids, text);
}

static void report_notes(struct repair_job *job)
{
    struct health_problems *problems = &job->core->health_problems;
    buf_auto struct buf losses = BUF_INIT;
    const struct store_damage *first = NULL;
    size_t count, damaged = 0, shown = 0;
    bool has_loss = false;
    mem_auto struct store_damage *notes = store_list_damage(job->core->store, &count);
    for (const struct store_damage *n = notes; n && n < notes + count; n++) {
        buf_auto struct buf ids = BUF_INIT;
        if (n->is_confirmed && !n->is_lost && !damaged++) first = n;
        has_loss |= n->is_lost;
        if (n->is_lost && !note_is_accepted(job, notes, count, n, &ids) && shown++ < LOSSES_SHOWN)
            put_loss(&losses,
                     n->place == DAMAGE_BEGINNING ? ADVICE_PUT_HISTORY_BACK : ADVICE_CHECK_LOST,
                     &ids, n->why.text);
    }
    put_lost_end(job, &losses);
    if (!has_loss) put_bridged(job, &losses);
    if (job->unapplied_index) buf_clear(&losses);
    health_problem_set_lines(problems, HEALTH_LOST_PAST, HEALTH_NOTICE, buf_str(&losses));
    if (!first)
        health_problem_clear(problems, HEALTH_DAMAGE);
    else
        health_problem_set(problems, HEALTH_DAMAGE, HEALTH_NOTICE, ADVICE(ADVICE_REPAIR_FILES),
                           "its data is damaged in %zu place%s, first: %s", damaged,
                           damaged > 1 ? "s" : "", first->why.text);
}

/* The entry's index is left out, because it changes while the leader searches for the last common entry. */
static void report_divergence(struct core *core)
{
    if (!quorum_log(core->quorum).diverged_index)
        return health_problem_clear(&core->health_problems, HEALTH_DIVERGED);
    health_problem_set(
        &core->health_problems, HEALTH_DIVERGED, HEALTH_NOT_SERVING,
        ADVICE(ADVICE_CHOOSE_BRANCH, .then = ADVICE(ADVICE_RESTORE_DIRECTORIES)),
        "it has committed changes that the leader lacks, because other masters were put "
        "back to older copies of their data");
}

void repair_health_update(struct repair_job *job)
{
    struct core *core = job->core;
    struct health_problems *problems = &core->health_problems;
    if (core->recovers) {
        report_recovery(job);
        return;
    }
    if (job->unapplied_index) {
        const uint64_t applied = quorum_status(core->quorum).applied_index;
        if (applied >= job->unapplied_index || applied >= quorum_log(core->quorum).end.index)
            job->unapplied_index = 0;
    }
    report_notes(job);
    report_divergence(core);
    if (!quorum_log(core->quorum).floor.term || job->leader_since_ms ||
        core_now_ms(core) - job->started_ms < FLOOR_PATIENCE_MS)
        health_problem_clear(problems, HEALTH_FLOOR);
    else
        health_problem_set(
            problems, HEALTH_FLOOR, HEALTH_NOTICE, ADVICE(ADVICE_START_OTHERS),
            "it has lost the end of its log, and votes only for a master that has it");
    unsigned incidents =
        repair_record_frequency(&job->outcome.record, core->host->wall_ms(core->host));
    const char *dir = core->options.data_dir ? core->options.data_dir : "its data";
    if (!incidents)
        health_problem_clear(problems, HEALTH_FAILING_DISK);
    else
        health_problem_set(problems, HEALTH_FAILING_DISK, HEALTH_NOTICE,
                           ADVICE(ADVICE_REPLACE_DISK, .subject = dir),
                           "its data has needed repairs %s%u times in the last 7 days",
                           incidents == REPAIR_INCIDENTS_KEPT ? "at least " : "", incidents);
}

void repair_job_put_metrics(const struct repair_job *job, struct buf *out)
{
    const struct log_holes *holes = &job->outcome.holes;
    size_t count, damaged = 0;
    uint64_t lost = 0;
    mem_auto struct store_damage *notes = store_list_damage(job->core->store, &count);
    for (size_t i = 0; i < count; i++) {
        buf_auto struct buf ids = BUF_INIT;
        damaged += notes[i].is_confirmed && !note_is_accepted(job, notes, count, &notes[i], &ids);
    }
    for (const struct log_hole *h = holes->items; h < holes->items + holes->count; h++)
        lost += h->is_final ? h->entries.last - h->entries.first + 1 : 0;
    metric_put(out, "logship_repairs_total", "counter",
               "The number of times that this master has repaired a file.",
               (double)job->outcome.record.repairs);
    metric_put(out, "logship_repaired_entries_total", "counter",
               "The number of log entries that this master has copied for repairs.",
               (double)job->outcome.record.entries);
    metric_put(out, "logship_damaged_files", "gauge",
               "The number of this master's files that are damaged or missing, and not repaired.",
               (double)damaged);
    metric_put(out, "logship_lost_entries", "gauge",
               "The number of log entries that this master lacks, and of which no copy is left.",
               (double)lost);
}
