#include "change/query/chosen.h"

#include "history/query/cause.h"
#include "history/query/sentence.h"
#include "history/query/states/object_states.h"
#include "proto/object/ip_address.h"

#include <inttypes.h>
#include <stdlib.h>

enum { CHOSEN_MAX = 1000 };

const char *undo_obstacle(const struct txn *txn, const struct event *e)
{
    if (e->type == EVENT_ATTRIBUTED || (e->kind && kind_is_of_recorder(e->kind)))
        return "it is a note of the recorder, and no change in the cluster";
    if (str_is(txn->user, RECORDER_USER))
        return "the object already existed when it was first recorded, or has only left the "
               "recording";
    if (!event_changes_object(e->type)) return "it removed history, which cannot be brought back";
    if (e->kind == kind_event) return "Events only report what happened";
    if (e->kind == kind_lease) return "Leases are renewed by their holders";
    if (ip_address_is_bookkeeping(e->kind, txn->user)) return "IPAddresses follow their Services";
    if (e->type == EVENT_BOUND) return "a pod cannot be unbound from its node";
    bool writes = e->type == EVENT_CREATED || e->type == EVENT_UPDATED ||
                  e->type == EVENT_DELETING || e->type == EVENT_REMOVED;
    return writes ? NULL : "it is a status update";
}

bool undo_was_observed(struct caller_finder *callers, const struct txn *txn, enum observed how)
{
    return mp_is(mp_get(caller_find(callers, txn), "observed"), observed_name(how));
}

bool undo_is_from_rollouts(struct caller_finder *callers, const struct txn *txn)
{
    return undo_was_observed(callers, txn, OBSERVED_RECONSTRUCTED) &&
           !mp_get(caller_find(callers, txn), "evidence").type;
}

/* The oldest ReplicaSet or Helm record that is left need not be the first, so only the updates are real. */
static const char *chosen_obstacle(struct past_log *log, const struct past_event *e)
{
    struct caller_finder callers = {.store = log->store};
    bool is_guess = e->event.source.version && e->event.type != EVENT_UPDATED &&
                    undo_is_from_rollouts(&callers, &e->txn);
    caller_finder_clear(&callers);
    return is_guess ? "it is from before the start of the recording"
                    : undo_obstacle(&e->txn, &e->event);
}

/* Replaces the last event of `events`, a removal, with the request that began the deletion, if there was one. */
static int find_deletion_request(struct past_log *log, struct past_events *events,
                                 struct error *err)
{
    struct past_event *removal = &events->items[events->count - 1];
    const struct event *e = &removal->event;
    struct object_states states = {.log = log};
    struct object *o = NULL;
    int rc = object_states_at(&states, e->kind, e->ns, e->name, removal->revision - 1, &o, err);
    uint64_t at = o && o->deleted_s ? o->id->created_revision : removal->revision;
    if (at < log->first_revision) at = log->first_revision;
    object_unref(o);
    object_states_free(&states);
    while (!rc && at < removal->revision) {
        struct past_events found = {0};
        rc = past_events_of(log, e->kind, e->ns, e->name, &at, removal->revision - 1, &found, err);
        for (size_t i = 0; e->type == EVENT_REMOVED && i < found.count; i++) {
            if (found.items[i].event.type != EVENT_DELETING) continue;
            struct past_event request = found.items[i];
            found.items[i] = *removal;
            *removal = request;
        }
        past_events_clear(&found);
    }
    return rc;
}

static int read_one(struct past_question *q, struct past_log *log, uint64_t revision,
                    struct past_events *out)
{
    size_t had = out->count;
    if (revision > log->last_revision)
        return error_set(&q->err, E_INVALID,
                         "revision %" PRIu64 " is in the future: the last one is %" PRIu64,
                         revision, log->last_revision);
    if (revision <= log->base_revision) return kept_past_set_error(log->store, &q->err);
    int rc = past_event_at(log, revision, out, &q->err);
    if (rc) return rc;
    if (out->count == had)
        return error_set(&q->err, E_INVALID, "the log has no change with revision %" PRIu64,
                         revision);
    const struct event *e = &out->items[had].event;
    const char *obstacle = chosen_obstacle(log, &out->items[had]);
    if (!obstacle) return e->type == EVENT_REMOVED ? find_deletion_request(log, out, &q->err) : 0;
    if (!e->kind || !q->reader->may(q->reader, PAST_RIGHT_LIST, e->kind, e->ns, e->name))
        return error_set(&q->err, E_DENIED,
                         "revision %" PRIu64 " is about an object that you may not list", revision);
    buf_auto struct buf object = BUF_INIT;
    sentence_put_object(e, &object);
    return error_set(&q->err, E_INVALID, "revision %" PRIu64 " (%s) cannot be undone: %s", revision,
                     object.data, obstacle);
}

static int by_event_revision(const void *a, const void *b)
{
    const struct past_event *x = a, *y = b;
    return (x->revision > y->revision) - (x->revision < y->revision);
}

int undo_read_chosen(struct past_question *q, struct past_log *log, struct past_events *out)
{
    const struct past_params *p = &q->params;
    int rc = 0;
    if (p->since || p->until || p->user || p->not_user || p->request || p->resource || p->name)
        return error_set(&q->err, E_INVALID,
                         "revisions select the changes exactly, so they cannot be combined with a "
                         "time, a user, a request or an object");
    for (struct str rest = str_of(p->revisions), one; !rc && str_split(&rest, ',', &one);) {
        uint64_t revision = 0;
        if (out->count == CHOSEN_MAX)
            return error_set(&q->err, E_INVALID, "an undo takes at most %d revisions", CHOSEN_MAX);
        if (!str_to_u64(one, &revision) || !revision)
            return error_set(
                &q->err, E_INVALID,
                "'%.*s' is not a revision: expected positive numbers, such as 1042,1050",
                (int)(one.n < 40 ? one.n : 40), one.p);
        rc = read_one(q, log, revision, out);
    }
    if (!rc) qsort(out->items, out->count, sizeof *out->items, by_event_revision);
    return rc;
}
