#include "history/query/cause.h"

#include "history/query/question.h"
#include "history/query/sentence.h"

int past_event_at(struct past_log *log, uint64_t revision, struct past_events *out,
                  struct error *err)
{
    struct past_filter f = {.log = log, .since = revision, .until = revision};
    return past_filter_block(&f, block_of(revision), out, err);
}

/* Controllers outside the masters record no cause, so a creation is attributed to the last change of the object's
 * owner. */
static int find_owner_change(struct past_log *log, const struct past_event *e,
                             const struct object *after, struct past_events *out, struct error *err)
{
    struct mp owner = e->event.type == EVENT_CREATED ? sentence_owner(after) : (struct mp){0};
    if (owner.type != MP_MAP) return 0;
    struct past_filter f = {.log = log, .since = log->first_revision, .until = e->revision - 1};
    const struct kind_version *version;
    f.kind =
        kind_by_gvk(mp_str(mp_get(owner, "apiVersion")), mp_str(mp_get(owner, "kind")), &version);
    if (!f.kind) return 0;
    f.name = mp_str(mp_get(owner, "name"));
    f.ns = f.kind->namespaced ? e->event.ns : (struct str){0};
    f.terms[f.term_count++] = term_of_object(f.kind, f.ns, f.name);
    return past_filter_last(&f, true, out, err);
}

int past_cause_of(struct past_log *log, const struct past_event *e, const struct object *after,
                  struct past_events *out, struct error *err)
{
    if (sentence_is_lost_node(e, after)) return 0;
    if (e->txn.cause && e->txn.cause < e->revision)
        return past_event_at(log, e->txn.cause, out, err);
    return find_owner_change(log, e, after, out, err);
}
