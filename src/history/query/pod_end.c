#include "history/query/pod_end.h"

#include "actors/controllers/common/pods.h"
#include "history/query/sentence.h"

#include <inttypes.h>

static bool serves(const struct object *pod)
{
    return pod && !pod->deleted_s && pod_is_ready(pod);
}

int pod_end_find(struct describer *t, struct str ns, struct str name, uint64_t from, uint64_t to,
                 struct past_events *out)
{
    int rc = 0;
    struct past_events last = {0};
    for (uint64_t at = from; !rc && at <= to;) {
        struct past_events events = {0};
        rc = past_events_of(t->log, kind_pod, ns, name, &at, to, &events, &t->q->err);
        for (size_t i = 0; !rc && i < events.count; i++) {
            struct object *before = NULL, *after = NULL;
            rc = object_states_around(&t->states, &events.items[i], &before, &after, &t->q->err);
            if (serves(after) || serves(before)) past_events_clear(&last);
            if (serves(before) && !serves(after)) past_events_move(&last, &events.items[i]);
            object_unref(before);
            object_unref(after);
        }
        past_events_clear(&events);
    }
    if (!rc && last.count) past_events_move(out, &last.items[0]);
    past_events_clear(&last);
    return rc;
}

/* --- why the pod is not ready --- */

/* Kubernetes' node controller gives no reason, and leaves the containers ready. */
bool pod_end_is_by_node(const struct object *pod)
{
    struct str reason = mp_str(mp_get(status_condition(pod->status, "Ready"), "reason"));
    return str_is(reason, "NodeNotReady") ||
           (pod->source_version && !reason.n &&
            status_condition_is_true(pod->status, "ContainersReady"));
}

/* Explains the reason NodeNotReady, which the node controller sets on all pods of an unreachable or unhealthy node. */
static int put_node(struct describer *t, const struct past_event *end, const struct object *pod,
                    struct buf *text)
{
    struct object *node = NULL;
    struct str name = pod->node ? istr_str(pod->node) : STR("");
    int rc = object_states_at(&t->states, kind_node, (struct str){0}, name, end->revision, &node,
                              &t->q->err);
    bool lost = node && mp_is(mp_get(status_condition(node->status, "Ready"), "status"), "Unknown");
    buf_printf(text, ": node %.*s %s", STR_ARGS(name), lost ? "was lost" : "was not ready");
    object_unref(node);
    return rc;
}

static struct mp container_status(const struct object *pod, struct str name)
{
    struct mp all = pod ? status_path(pod->status, "containerStatuses") : (struct mp){0};
    mp_each(it, all)
        if (str_eq(mp_str(mp_get(it.value, "name")), name)) return it.value;
    return (struct mp){0};
}

/* Returns the container's terminated state, if it exited with this change. A restarted container is already running
 * again, so that state is in lastState. */
static struct mp new_end(struct mp before, struct mp after)
{
    struct mp ended = mp_path(after, "state.terminated");
    bool restarted =
        mp_i64(mp_get(after, "restartCount"), 0) > mp_i64(mp_get(before, "restartCount"), 0);
    return ended.type == MP_MAP || !restarted ? ended : mp_path(after, "lastState.terminated");
}

/* Appends why a container is not ready, such as ": container web ended with code 137 (OOMKilled)". */
static bool put_container(const struct object *before, const struct object *after, struct buf *text)
{
    struct mp all = status_path(after->status, "containerStatuses");
    mp_each(it, all) {
        struct str name = mp_str(mp_get(it.value, "name"));
        struct mp ended = new_end(container_status(before, name), it.value);
        struct str reason = mp_str(mp_get(ended, "reason")),
                   waits = mp_str(mp_path(it.value, "state.waiting.reason"));
        if (mp_bool(mp_get(it.value, "ready"), false)) continue;
        if (ended.type == MP_MAP)
            buf_printf(text, ": container %.*s ended with code %" PRId64, STR_ARGS(name),
                       mp_i64(mp_get(ended, "exitCode"), 0));
        else if (waits.n)
            buf_printf(text, ": container %.*s waits", STR_ARGS(name));
        else
            continue;
        if (!reason.n) reason = waits;
        if (reason.n && !str_is(reason, "Error") && !str_is(reason, "Completed"))
            buf_printf(text, " (%.*s)", STR_ARGS(reason));
        return true;
    }
    return false;
}

/* Appends the message of a failed probe, which the node reports in an Event at about the time of the new status. */
static int put_probe(struct describer *t, const struct past_event *end, struct buf *text)
{
    enum { NEAR = 1000, BEFORE_MS = 30 * 1000, AFTER_MS = 5 * 1000 };
    struct past_events found = {0};
    const struct past_warning wanted = {
        .about = &end->event,
        .since = end->revision > NEAR ? end->revision - NEAR : 1,
        .until = end->revision + NEAR < t->log->last_revision ? end->revision + NEAR
                                                              : t->log->last_revision,
        .reason = "Unhealthy",
        .from_ms = end->time_ms - BEFORE_MS,
        .to_ms = end->time_ms + AFTER_MS,
    };
    int rc = past_last_warning(t->log, &wanted, &found, &t->q->err);
    if (!rc && found.count) {
        struct str message = mp_str(doc_path(found.items[0].event.body, "message"));
        while (message.n && message.p[message.n - 1] == '\n') message.n--;
        if (message.n) buf_printf(text, ": %.*s", STR_ARGS(message));
    }
    past_events_clear(&found);
    return rc;
}

int pod_end_put(struct describer *t, const struct past_event *end, const struct object *before,
                const struct object *after, struct buf *text)
{
    if (!after || after->deleted_s) {
        describer_put_sentence(t, end, before, after, text);
        return 0;
    }
    struct mp ready = status_condition(after->status, "Ready");
    struct str message = mp_str(mp_get(ready, "message"));
    sentence_put_object(&end->event, text);
    if (pod_is_finished(after)) {
        struct str phase = mp_str(status_path(after->status, "phase"));
        buf_printf(text, " became %.*s", STR_ARGS(phase));
        put_container(before, after, text);
        return 0;
    }
    buf_puts(text, " became unready");
    if (pod_end_is_by_node(after)) return put_node(t, end, after, text);
    size_t length = text->len;
    put_container(before, after, text);
    int rc = put_probe(t, end, text);
    if (!rc && text->len == length && message.n) buf_printf(text, ": %.*s", STR_ARGS(message));
    return rc;
}
