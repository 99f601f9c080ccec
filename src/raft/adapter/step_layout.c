/* Verifies the declaration of struct raft_progress in step.h. The shared library can be replaced after the build and
 * does not export its version. A different layout would corrupt the counting of replicas, so a master must not start
 * with one. */
#include "raft/adapter/libraft_internal.h"

#include <malloc.h>

#if LIBRAFT_MINOR == 22

enum { LEADER = 1, LEARNER = 2, SNAPSHOT_INDEX = 7, STARTED_MS = 1000, REJECTED_MS = 1001 };

static bool step_layout_start(struct raft *raft)
{
    struct raft_snapshot_metadata snapshot = {.index = SNAPSHOT_INDEX, .term = 1};
    raft_configuration_init(&snapshot.configuration);
    raft_configuration_add(&snapshot.configuration, LEADER, "leader", RAFT_VOTER);
    raft_configuration_add(&snapshot.configuration, LEARNER, "learner", RAFT_STANDBY);
    struct raft_event event = {
        .time = STARTED_MS,
        .type = RAFT_START,
        .start = {.term = 1, .metadata = &snapshot, .start_index = SNAPSHOT_INDEX + 1}};
    struct raft_update update;
    return !raft_step(raft, &event, &update) && raft_state(raft) == RAFT_LEADER;
}

static bool step_layout_reject(struct raft *raft)
{
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES_RESULT,
                             .server_id = LEARNER,
                             .server_address = "learner",
                             .append_entries_result = {.term = 1, .rejected = SNAPSHOT_INDEX}};
    struct raft_event event = {.time = REJECTED_MS, .type = RAFT_RECEIVE, .receive.message = &m};
    struct raft_update update;
    return !raft_step(raft, &event, &update);
}

/* The leader's learner has rejected a heartbeat and is being sent a snapshot, so every field has a known value. */
static bool step_layout_matches(struct raft_progress *progress)
{
    if (malloc_usable_size(progress) < 2 * sizeof *progress) return false;
    const struct raft_progress *own = &progress[0], *learner = &progress[1];
    return own->state == PROGRESS_PROBE && own->match_index == SNAPSHOT_INDEX &&
           own->last_send == STEP_NEVER && own->last_receive == STEP_NEVER &&
           own->snapshot_send == STEP_NEVER && learner->state == PROGRESS_SNAPSHOT &&
           learner->next_index == SNAPSHOT_INDEX + 1 && learner->match_index == 0 &&
           learner->last_send == STARTED_MS && learner->last_receive == REJECTED_MS &&
           learner->snapshot_index == SNAPSHOT_INDEX && learner->snapshot_send == REJECTED_MS;
}

int step_check_layout(struct error *err)
{
    struct raft raft = {0};
    if (raft_init(&raft, NULL, NULL, LEADER, "leader"))
        return error_set(err, E_INVALID, "libraft: %s", raft_errmsg(&raft));
    raft.tracer = NULL;
    bool matches = step_layout_start(&raft) && step_layout_reject(&raft) &&
                   step_layout_matches(raft.leader_state.progress);
    raft_close(&raft, NULL);
    if (matches) return 0;
    return error_set(err, E_INVALID,
                     "the installed libraft does not behave like version 0.22.1, for which this "
                     "program was built: install that version, or use a release of Logship");
}

#endif
