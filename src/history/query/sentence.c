#include "history/query/sentence.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "history/versions/text_lines.h"
#include "kube/apply/difference.h"
#include "kube/manifest/secret_values.h"
#include "proto/codec/json.h"
#include "proto/log/recording.h"
#include "proto/object/condition.h"
#include "proto/object/containers.h"
#include "proto/object/owners.h"
#include "proto/object/unschedulable.h"

/* --- who --- */

void sentence_put_name(struct str user, struct buf *out)
{
    size_t n = strlen(PROGRAM_USER_PREFIX);
    if (str_starts(user, PROGRAM_USER_PREFIX))
        buf_printf(out, "someone using %.*s", (int)(user.n - n), user.p + n);
    else if (str_is(user, UNKNOWN_USER))
        buf_puts(out, "an unknown user");
    else if (user.n)
        buf_append(out, user.p, user.n);
}

void sentence_put_certainty(struct mp caller, struct buf *out)
{
    const struct {
        const char *member, *value, *words;
    } marks[] = {
        {.member = "attribution", .value = ATTRIBUTION_ONLY, .words = "only candidate"},
        {.member = "attribution", .value = ATTRIBUTION_SEVERAL, .words = "several candidates"},
        {.member = "attribution", .value = ATTRIBUTION_INFERRED, .words = "inferred"},
        {.member = "observed", .value = observed_name(OBSERVED_LATE), .words = "time estimated"},
        {.member = "observed",
         .value = observed_name(OBSERVED_AFTER_GAP),
         .words = "seen after a gap"},
        {.member = "observed",
         .value = observed_name(OBSERVED_RECONSTRUCTED),
         .words = "reconstructed"},
        {.member = "evidence", .value = EVIDENCE_PARTIAL_RECORD, .words = "content partly unknown"},
    };
    size_t start = out->len;
    for (size_t i = 0; i < COUNT_OF(marks); i++)
        if (mp_is(mp_get(caller, marks[i].member), marks[i].value))
            buf_printf(out, "%s%s", out->len == start ? " (" : ", ", marks[i].words);
    if (out->len > start) buf_putc(out, ')');
}

/* Appends a readable name for the user. For example, "system:serviceaccount:kube-system:replicaset-controller" becomes
 * "the replicaset controller". */
static void put_user(struct str user, struct buf *out)
{
    static const char account[] = "system:serviceaccount:kube-system:", node[] = "system:node:";
    if (str_starts(user, account)) {
        struct str rest = {user.p + sizeof account - 1, user.n - sizeof account + 1};
        if (str_ends(rest, "-controller")) {
            buf_printf(out, "the %.*s controller", (int)(rest.n - strlen("-controller")), rest.p);
            return;
        }
        /* Other service accounts in kube-system keep their name, as in "the horizontal-pod-autoscaler". */
        buf_printf(out, "the %.*s", STR_ARGS(rest));
        return;
    }
    if (str_is(user, "system:kube-scheduler"))
        buf_puts(out, "the scheduler");
    else if (str_starts(user, node))
        buf_printf(out, "node %.*s", (int)(user.n - sizeof node + 1), user.p + sizeof node - 1);
    else
        sentence_put_name(user, out);
}

/* The form "admin as carol" means that admin impersonated carol. */
void sentence_put_actor(const struct past_event *e, struct str impersonator, struct buf *out)
{
    if (impersonator.n) {
        put_user(impersonator, out);
        buf_puts(out, " as ");
    }
    put_user(e->txn.user, out);
}

static void put_actor(const struct described_change *c, struct buf *out)
{
    sentence_put_actor(c->event, c->impersonator, out);
    sentence_put_certainty(c->caller, out);
}

struct mp sentence_owner(const struct object *o)
{
    return body_controller(o ? o->body : NULL);
}

/* --- what --- */

struct summary {
    struct buf *out;
    unsigned count;
    bool values;
};
enum { SUMMARY_FIELDS = 3, SUMMARY_VALUE = 60 };

static bool is_short(struct mp v)
{
    return v.type != MP_MAP && v.type != MP_ARRAY && v.s.n <= SUMMARY_VALUE;
}

static void put_value(struct mp v, struct buf *out)
{
    if (v.type == MP_END)
        buf_puts(out, "nothing");
    else if (v.type == MP_STR && v.s.n)
        buf_append(out, v.s.p, v.s.n);
    else
        json_write(v, out);
}

/* Returns the first line of a file that its other version lacks, or the whole value if it is not a file. */
static struct mp changed_line(struct mp file, struct mp other)
{
    if (file.type != MP_STR || other.type != MP_STR || !file.s.n ||
        !memchr(file.s.p, '\n', file.s.n))
        return file;
    text_lines_auto struct text_lines own = text_lines_of(file.s), others = text_lines_of(other.s);
    mem_auto uint32_t *matches = text_lines_match(&others, &own);
    for (size_t i = 0; i < own.count; i++)
        if (matches[i] == LINE_IS_NEW && text_trim(own.items[i]).n)
            return (struct mp){.type = MP_STR, .s = text_trim(own.items[i])};
    return (struct mp){0};
}

static void summarize(void *ctx, const struct difference *d)
{
    struct summary *s = ctx;
    if (str_starts(d->path, "metadata.managedFields") ||
        str_starts(d->path, "metadata.annotations"))
        return;
    if (++s->count > SUMMARY_FIELDS) return;
    buf_puts(s->out, s->count == 1 ? ": " : ", ");
    /* This field holds a Secret's encrypted data. */
    if (!s->values && str_is(d->path, "sealed"))
        buf_puts(s->out, "its values");
    else
        buf_append(s->out, d->path.p, d->path.n);
    if (!s->values) return;
    struct mp before = changed_line(d->before, d->after), after = changed_line(d->after, d->before);
    if (!is_short(before) || !is_short(after) || (!before.type && !after.type)) return;
    buf_putc(s->out, ' ');
    put_value(before, s->out);
    buf_puts(s->out, " -> ");
    put_value(after, s->out);
}

static void put_summary(const struct doc *before, const struct doc *after, const struct event *e,
                        struct buf *out)
{
    const struct kind *kind = e->kind;
    struct summary s = {out, 0, !secret_values_are_in(kind, e->name)};
    difference_each(kind->custom ? NULL : kind->versions[0].type, doc_root(before), doc_root(after),
                    summarize, &s);
    if (s.count > SUMMARY_FIELDS) buf_printf(out, " and %u more", s.count - SUMMARY_FIELDS);
}

/* Appends why one of the pod's containers is waiting, such as "ImagePullBackOff" or a missing ConfigMap. Returns false
 * if no container is stuck. */
static bool put_waiting(const struct object *pod, struct buf *out)
{
    pod_each_container_status(it, doc_root(pod->status.form), CONTAINERS_OF_TEMPLATE) {
        struct mp waiting = mp_path(it.value, "state.waiting");
        struct str reason = mp_str(mp_get(waiting, "reason")),
                   why = mp_str(mp_get(waiting, "message"));
        if (!reason.n || str_is(reason, "ContainerCreating") || str_is(reason, "PodInitializing"))
            continue;
        struct str name = mp_str(mp_get(it.value, "name"));
        buf_printf(out, " waits: container %.*s, %.*s%s%.*s", STR_ARGS(name), STR_ARGS(reason),
                   why.n ? ": " : "", STR_ARGS(why));
        return true;
    }
    return false;
}

static struct str condition_status(const struct object *o, const char *type)
{
    return o ? mp_str(mp_get(status_condition(o->status, type), "status")) : (struct str){0};
}

bool sentence_is_lost_node(const struct past_event *e, const struct object *after)
{
    return e->event.kind == kind_node && e->event.type == EVENT_STATUS &&
           str_is(condition_status(after, "Ready"), "Unknown");
}

/* Appends a failure that a controller reported in a condition, such as "exceeded quota". Returns false if there is
 * none. */
static bool put_failure(const struct object *o, struct buf *out)
{
    static const struct {
        const char *type, *status, *words;
    } failures[] = {{.type = "ReplicaFailure", .status = "True", .words = "lacks pods"},
                    {.type = "Progressing", .status = "False", .words = "is not progressing"},
                    {.type = "Failed", .status = "True", .words = "failed"}};
    enum { FAILURES = COUNT_OF(failures) };
    mp_each(it, o ? status_path(o->status, "conditions") : (struct mp){0})
        for (int i = 0; i < FAILURES; i++) {
            struct str why = mp_str(mp_get(it.value, "message"));
            if (!mp_is(mp_get(it.value, "type"), failures[i].type) || !why.n ||
                !mp_is(mp_get(it.value, "status"), failures[i].status))
                continue;
            buf_printf(out, " %s: %.*s", failures[i].words, STR_ARGS(why));
            return true;
        }
    return false;
}

/* Describes a status that reports the pod as unschedulable, unless the previous status had the same report. */
static bool put_unschedulable(const struct described_change *c, struct buf *out)
{
    struct mp now = unschedulable_condition(c->after->status);
    struct mp old = c->before ? unschedulable_condition(c->before->status) : (struct mp){0};
    struct str message = mp_str(mp_get(now, "message"));
    if (!message.n || (str_eq(message, mp_str(mp_get(old, "message"))) &&
                       mp_i64(mp_get(now, "observedGeneration"), 1) ==
                           mp_i64(mp_get(old, "observedGeneration"), 1)))
        return false;
    buf_printf(out, " fits on no node: %.*s", STR_ARGS(message));
    return true;
}

static void put_text(const char *before, struct str text, struct buf *out)
{
    if (!text.n) return;
    buf_puts(out, before);
    buf_append(out, text.p, text.n);
}

static void put_condition(const struct event *e, struct buf *out)
{
    put_text(" has the condition ", e->condition.type, out);
    put_text("=", e->condition.status, out);
    put_text(", ", e->condition.reason, out);
    put_text(": ", e->condition.message, out);
}

/* In a recording, a new condition arrives as part of a whole status. This describes those that decide whether an object
 * serves. */
static bool put_new_condition(const struct described_change *c, struct buf *out)
{
    static const char *const types[] = {"DisruptionTarget", "Ready", "Available"};
    for (size_t i = 0; i < COUNT_OF(types); i++)
        mp_each(it, status_path(c->after->status, "conditions")) {
            const struct event e = {.condition = {.type = mp_str(mp_get(it.value, "type")),
                                                  .status = mp_str(mp_get(it.value, "status")),
                                                  .reason = mp_str(mp_get(it.value, "reason")),
                                                  .message = mp_str(mp_get(it.value, "message"))}};
            if (!str_is(e.condition.type, types[i]) ||
                str_eq(e.condition.status, condition_status(c->before, types[i])))
                continue;
            put_condition(&e, out);
            return true;
        }
    return false;
}

static void put_status(const struct described_change *c, struct buf *out)
{
    const struct event *e = &c->event->event;
    const struct object *before = c->before, *after = c->after;
    struct str was = before ? mp_str(status_path(before->status, "phase")) : (struct str){0};
    struct str is = after ? mp_str(status_path(after->status, "phase")) : (struct str){0};
    if (e->kind == kind_pod && after && (put_waiting(after, out) || put_unschedulable(c, out)))
        return;
    if (put_failure(after, out)) return;
    if (after && after->source_version && str_eq(was, is) && put_new_condition(c, out)) return;
    if (is.n && !str_eq(was, is)) {
        buf_printf(out, " became %.*s, says ", STR_ARGS(is));
        put_actor(c, out);
        return;
    }
    buf_puts(out, " got a new status from ");
    put_actor(c, out);
    if (!before || !after) return;
    struct doc *old = status_whole(before->status), *new = status_whole(after->status);
    put_summary(old, new, e, out);
    doc_unref(old);
    doc_unref(new);
}

static void put_created(const struct described_change *c, struct buf *out)
{
    struct mp owner = sentence_owner(c->after);
    buf_puts(out, " was created by ");
    if (owner.type != MP_MAP) {
        put_actor(c, out);
        return;
    }
    struct str kind = mp_str(mp_get(owner, "kind")), name = mp_str(mp_get(owner, "name"));
    buf_printf(out, "%.*s %.*s", STR_ARGS(kind), STR_ARGS(name));
    sentence_put_certainty(c->caller, out);
}

static void put_existing(const struct described_change *c, struct buf *out)
{
    buf_auto struct buf problem = BUF_INIT;
    if (mp_is(mp_get(c->caller, "observed"), observed_name(OBSERVED_EXCLUDED))) {
        buf_puts(out, c->after ? " is no longer excluded from the recording"
                               : " is excluded from the recording from here on");
        return;
    }
    if (!c->after) {
        buf_puts(out, " was gone when recording began");
        return;
    }
    const struct described_change first = {.event = c->event, .after = c->after};
    buf_puts(out, " already existed when recording began");
    if (put_failure(c->after, &problem) ||
        (c->event->event.kind == kind_pod &&
         (put_waiting(c->after, &problem) || put_unschedulable(&first, &problem))))
        buf_printf(out, ", and%s", problem.data);
}

static void put_placement(const struct event *created, struct buf *out)
{
    buf_printf(out, " and placed on node %.*s by ", STR_ARGS(created->node));
    put_user(created->placed_by, out);
}

void sentence_put_object(const struct event *e, struct buf *out)
{
    buf_printf(out, "%s %.*s", e->kind->custom ? e->kind->key : e->kind->kind, STR_ARGS(e->name));
}

void sentence_put(const struct described_change *c, struct buf *out)
{
    const struct event *e = &c->event->event;
    sentence_put_object(e, out);
    if (str_is(c->event->txn.user, RECORDER_USER) && !kind_is_of_recorder(e->kind)) {
        put_existing(c, out);
        return;
    }
    switch (e->type) {
    case EVENT_CREATED:
        put_created(c, out);
        if (e->placed_by.p) put_placement(e, out);
        break;
    case EVENT_UPDATED:
        buf_puts(out, " was changed by ");
        put_actor(c, out);
        if (c->before && c->after) put_summary(c->before->body, c->after->body, e, out);
        break;
    case EVENT_BOUND:
        buf_printf(out, " was placed on node %.*s by ", STR_ARGS(e->node));
        put_actor(c, out);
        break;
    case EVENT_DELETING:
    case EVENT_REMOVED:
        buf_puts(out,
                 e->type == EVENT_REMOVED ? " was removed by " : " was marked for deletion by ");
        put_actor(c, out);
        break;
    case EVENT_UNSCHEDULABLE:
        put_text(" fits on no node: ", e->condition.message, out);
        break;
    case EVENT_CONDITION:
        put_condition(e, out);
        break;
    case EVENT_ERASED:
        buf_puts(out, " had old values that were erased by ");
        put_actor(c, out);
        break;
    case EVENT_ATTRIBUTED:
    case EVENT_PAST_DROPPED:
        buf_puts(out, " is unchanged; the cluster's oldest history was dropped");
        break;
    default:
        put_status(c, out);
    }
}
