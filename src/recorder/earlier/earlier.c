#include "recorder/earlier/earlier.h"

#include "base/mem.h"
#include "history/versions/revert.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"
#include "recorder/earlier/evidence.h"

enum { STEPS_MAX = 32, END_OF_SECOND_MS = 999 };

/* The order within one millisecond. A run of Helm encloses its changes, as it does when it is observed. */
enum version_place { PLACE_FIRST_VERSION, PLACE_RUN_OPENS, PLACE_CHANGE, PLACE_RUN_CLOSES };

struct placed_version {
    struct observation observation;
    enum version_place place;
    size_t sequence;
};

struct reconstruction {
    struct evidence evidence;
    const struct kind *kind; /* The kind that is being listed. */
    struct placed_version *versions;
    size_t count, cap, bytes;
};

/* --- going back through the changes of one object --- */

struct rewind {
    const struct kind *kind;
    struct buf object;
    int64_t until_ms; /* When this version was replaced. */
    const struct rollout *rollout;
    const struct helm_change *change;
};

struct rewind_step {
    struct buf before;
    int64_t time_ms;
    int64_t previous_ms; /* Since when the earlier version is known to have existed. */
    const char *program;
    struct helm_run *run;
};

/* A field that does not have the manifest's value stays, because something else has set it. */
static void revert_helm_change(const struct rewind *w, struct buf *out)
{
    struct revert r = {.type = w->kind->versions->type};
    revert_add(&r, w->change->before, w->change->after, 1, REVERT_TAKEN_BACK);
    revert_finish(&r, mp_read_buf(&w->object), out, NULL, NULL);
    revert_free(&r);
}

static bool has_predecessor(const struct rollout *r)
{
    return r && r->next && r->next->number == r->number - 1;
}

/* Finds the latest change that is left. Returns false if there is none, or if its time is unknown. */
static bool step_back(struct rewind *w, struct rewind_step *step)
{
    buf_auto struct buf reverted = BUF_INIT;
    struct mp object = mp_read_buf(&w->object);
    const struct rollout *r = has_predecessor(w->rollout) ? w->rollout : NULL;
    struct helm_run *run = w->change ? w->change->run : NULL;
    int64_t rolled_ms = r ? rollout_time_ms(r, object) : 0;
    if (run) revert_helm_change(w, &reverted);
    bool helm_rolled = r && run && rollout_matches(r->next, mp_read_buf(&reverted));
    if (r && !helm_rolled && (!rolled_ms || rolled_ms >= w->until_ms)) return false;
    if (r && !helm_rolled && (!run || rolled_ms + END_OF_SECOND_MS > run->time_ms)) {
        bool shares_second = rolled_ms + END_OF_SECOND_MS >= w->until_ms;
        step->time_ms = shares_second ? w->until_ms - 1 : rolled_ms + END_OF_SECOND_MS;
        /* The revision before a rollback may have lasted only a moment. */
        step->previous_ms = r->next->is_rollback ? step->time_ms : r->next->created_ms;
        if (w->kind != kind_deployment && r->next->written_ms)
            step->previous_ms = r->next->written_ms;
        bool is_alone = !shares_second && step->previous_ms != rolled_ms;
        step->program = is_alone ? rollout_program(object, rolled_ms) : "";
        w->rollout = r->next;
        rollout_apply(w->rollout, object, &step->before);
        return true;
    }
    if (!run || run->time_ms >= w->until_ms) return false;
    *step = (struct rewind_step){.time_ms = run->time_ms,
                                 .previous_ms = run->previous_ms,
                                 .program = run->program,
                                 .run = run};
    w->change = w->change->next;
    if (helm_rolled) w->rollout = r->next;
    /* The controller's copy of a template is exact, so it overrides what the manifests suggest. */
    if (r || (w->rollout && w->rollout->number == 1))
        rollout_apply(w->rollout, mp_read_buf(&reverted), &step->before);
    else
        buf_append(&step->before, reverted.data, reverted.len);
    return true;
}

/* --- versions --- */

static void add_version(struct reconstruction *c, enum version_place place, struct observation o)
{
    /* The first version is not the object's creation, which undo would take back by deleting the object. */
    o.how = place == PLACE_FIRST_VERSION ? OBSERVED_EXISTING : OBSERVED_RECONSTRUCTED;
    mem_grow(c->versions, c->count, c->cap, 64);
    c->versions[c->count] = (struct placed_version){o, place, c->count};
    c->count++;
    c->bytes += o.object->len;
}

static void add_helm_run(struct reconstruction *c, struct helm_run *run)
{
    buf_auto struct buf pending = BUF_INIT;
    struct mp metadata = mp_get(run->record, "metadata");
    struct observation o = {.kind = run->kind, .time_ms = run->time_ms, .program = run->program};
    const char *status = run->is_rollback ? "pending-rollback" : "pending-upgrade";
    record_write(&pending,
                 FIELD_EDIT(NULL, run->record,
                            FIELD_EDIT("metadata", metadata, FIELD_DIGITS("resourceVersion", 1),
                                       FIELD_EDIT("labels", mp_get(metadata, "labels"),
                                                  FIELD_TEXT("status", status)))));
    o.object = doc_from_buf(&pending);
    add_version(c, PLACE_RUN_OPENS, o);
    o.object = doc_new(run->record.raw.p, run->record.raw.n);
    add_version(c, PLACE_RUN_CLOSES, o);
    run->is_emitted = true;
}

/* The real resourceVersion and status are lost. The numbers that are used are lower than any that a cluster has left
 * after its own start, so they match no audit record and satisfy no precondition. */
static struct observation version_of(const struct reconstruction *c, const struct rewind *w,
                                     unsigned steps, int64_t time_ms)
{
    buf_auto struct buf out = BUF_INIT;
    struct mp object = mp_read_buf(&w->object);
    record_write(&out,
                 FIELD_EDIT(NULL, object, FIELD_REMOVED("status"),
                            FIELD_EDIT("metadata", mp_get(object, "metadata"),
                                       FIELD_DIGITS("resourceVersion", STEPS_MAX + 1 - steps))));
    return (struct observation){
        .kind = c->kind,
        .object = redact_object(c->evidence.options->redaction, c->kind, doc_from_buf(&out)),
        .time_ms = time_ms};
}

static void take_current_object(void *ctx, struct mp object)
{
    struct reconstruction *c = ctx;
    const struct earlier_options *options = c->evidence.options;
    struct rewind w = {.kind = c->kind,
                       .until_ms = options->now_ms,
                       .rollout = rollouts_of(&c->evidence, object),
                       .change = helm_changes_of(&c->evidence, c->kind, object)};
    int64_t floor_ms = time_parse_s(mp_str(mp_path(object, "metadata.creationTimestamp"))) * 1000,
            first_ms = 0;
    unsigned steps = 0;
    if ((!w.rollout && !w.change) || mp_path(object, "metadata.deletionTimestamp").type == MP_STR)
        return;
    if (floor_ms < options->since_ms) floor_ms = options->since_ms;
    record_write(&w.object, FIELD_EDIT(NULL, object, FIELD_TEXT("kind", c->kind->kind)));
    for (bool more = true; more && steps < STEPS_MAX && c->bytes <= options->bytes_max;) {
        struct rewind_step step = {0};
        more = step_back(&w, &step) && step.time_ms > floor_ms;
        if (!more || mp_same(mp_read_buf(&step.before), mp_read_buf(&w.object))) {
            buf_free(&step.before);
            continue;
        }
        struct observation o = version_of(c, &w, steps++, step.time_ms);
        o.program = step.program;
        add_version(c, PLACE_CHANGE, o);
        if (step.run && !step.run->is_emitted) add_helm_run(c, step.run);
        buf_free(&w.object);
        w.object = step.before;
        w.until_ms = step.time_ms;
        first_ms = step.previous_ms < step.time_ms ? step.previous_ms : step.time_ms - 1;
    }
    if (steps)
        add_version(c, PLACE_FIRST_VERSION,
                    version_of(c, &w, steps, first_ms > floor_ms ? first_ms : floor_ms));
    buf_free(&w.object);
}

static int compare_placed_versions(const void *left, const void *right)
{
    const struct placed_version *a = left, *b = right;
    if (a->observation.time_ms != b->observation.time_ms)
        return a->observation.time_ms < b->observation.time_ms ? -1 : 1;
    if (a->place != b->place) return a->place < b->place ? -1 : 1;
    return (a->sequence > b->sequence) - (a->sequence < b->sequence);
}

static struct earlier_versions sorted_versions(struct reconstruction *c)
{
    struct earlier_versions out = {.items = mem_alloc((c->count + 1) * sizeof *out.items),
                                   .count = c->count,
                                   .is_truncated = c->evidence.is_truncated ||
                                                   c->bytes > c->evidence.options->bytes_max};
    if (c->count) qsort(c->versions, c->count, sizeof *c->versions, compare_placed_versions);
    for (size_t i = 0; i < c->count; i++) {
        out.items[i] = c->versions[i].observation;
        out.changes += c->versions[i].place == PLACE_CHANGE;
    }
    return out;
}

int earlier_reconstruct(const struct earlier_options *options, struct earlier_versions *out,
                        struct error *err)
{
    struct reconstruction c = {.evidence = {.options = options, .memory = arena_new()}};
    struct evidence *e = &c.evidence;
    e->wanted_kinds = arena_array(e->memory, bool, kind_builtin_count());
    int rc = rollouts_collect(e, kind_replicaset, err);
    if (!rc) rc = rollouts_collect(e, kind_controllerrevision, err);
    if (!rc) rc = helm_changes_collect(e, kind_secret, err);
    if (!rc) rc = helm_changes_collect(e, kind_configmap, err);
    for (unsigned i = 0; i < kind_builtin_count() && !rc; i++) {
        c.kind = kind_at(i);
        if (e->wanted_kinds[i])
            rc = options->list(options->ctx, c.kind, NULL, take_current_object, &c, err);
    }
    struct earlier_versions versions = sorted_versions(&c);
    if (rc)
        earlier_versions_free(&versions);
    else
        *out = versions;
    mem_free(c.versions);
    map_free(&e->rollouts);
    map_free(&e->helm_changes);
    arena_free(e->memory);
    return rc;
}

void earlier_versions_free(struct earlier_versions *versions)
{
    for (size_t i = 0; i < versions->count; i++) doc_unref(versions->items[i].object);
    mem_free(versions->items);
    *versions = (struct earlier_versions){0};
}
