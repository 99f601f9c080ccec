/* What a trial has found, and what a capsule holds, for people and for programs. Pure. */
#ifndef LOGSHIP_CLI_FORK_REPORT_H
#define LOGSHIP_CLI_FORK_REPORT_H

#include "history/sandbox/capsule/capsule.h"
#include "history/sandbox/trial/trial.h"

struct trial_report {
    const struct trial_result *result;
    int64_t from_ms, until_ms;
    bool cut;                           /* the older past is not kept */
    bool places;                        /* bindings were decided again */
    bool changes;                       /* any rule or setting */
    const struct capsule_head *capsule; /* NULL: the whole cluster was played */
};
/* Lists `limit` findings at most. */
void trial_report_text(const struct trial_report *r, size_t limit, struct buf *out);
void trial_report_json(const struct trial_report *r, struct buf *out);

/* Appends a line about what was hidden from the maker, if anything was. */
void capsule_put_hidden(const struct capsule_head *head, struct buf *out);

#endif
