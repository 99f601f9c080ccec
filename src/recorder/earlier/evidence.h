/* What a cluster still knows about earlier versions of its objects. Only the files of this folder use this header. */
#pragma once

#include "base/arena.h"
#include "recorder/earlier/earlier.h"

/* One revision of a workload's pod template. */
struct rollout {
    struct rollout *next; /* The revision with the next lower number. */
    int64_t number;
    struct mp template;
    /* When the ReplicaSet or ControllerRevision was created, and when it was last written, or 0 if that is unknown. */
    int64_t created_ms, written_ms;
    bool is_newest;
    bool is_rollback; /* The ReplicaSet had served an earlier revision. */
    bool is_reused;   /* The ReplicaSet has served a later revision. */
};

/* One upgrade or rollback of a Helm release. */
struct helm_run {
    const struct kind *kind;
    struct mp record; /* The redacted Secret or ConfigMap. */
    const char *program;
    int64_t time_ms, previous_ms;
    bool is_rollback, is_emitted;
};

/* How a run has changed the manifest of one object. */
struct helm_change {
    struct helm_change *next; /* The preceding change. */
    struct helm_run *run;
    struct mp before, after;
};

struct evidence {
    const struct earlier_options *options;
    struct arena *memory;
    size_t bytes;
    bool is_truncated;
    bool *wanted_kinds;      /* For each built-in kind, whether any of its objects has changed. */
    struct map rollouts;     /* The newest rollout, by the UID of the workload. */
    struct map helm_changes; /* The newest change, by the release and the object. */
};

/* Counts the bytes toward the limit. After it has returned false once, it always does. */
static inline bool evidence_reserve(struct evidence *e, size_t bytes)
{
    e->bytes += bytes;
    e->is_truncated |= e->bytes > e->options->bytes_max;
    return !e->is_truncated;
}

static inline struct mp evidence_copy(struct evidence *e, struct str encoded)
{
    return mp_whole(arena_text(e->memory, encoded), encoded.n);
}

/* Lists ReplicaSets or ControllerRevisions. */
MUST_CHECK int rollouts_collect(struct evidence *e, const struct kind *kind, struct error *err);
/* Returns the workload's newest revision if that has its current template, and otherwise NULL. */
const struct rollout *rollouts_of(const struct evidence *e, struct mp workload);
bool rollout_matches(const struct rollout *r, struct mp workload);
/* Appends the workload with this revision's template. */
void rollout_apply(const struct rollout *r, struct mp workload, struct buf *out);
/* Returns the start of the second in which the revision replaced r->next, or 0 if that is unknown. */
int64_t rollout_time_ms(const struct rollout *r, struct mp workload);
/* Returns the only field manager that wrote the template at this time, or an empty string. */
const char *rollout_program(struct mp workload, int64_t time_ms);

/* Lists Helm's Secrets or ConfigMaps. */
MUST_CHECK int helm_changes_collect(struct evidence *e, const struct kind *kind, struct error *err);
const struct helm_change *helm_changes_of(const struct evidence *e, const struct kind *kind,
                                          struct mp object);
