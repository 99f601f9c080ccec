#include "history/query/describer.h"

#include "history/query/change_json.h"
#include "history/query/release_run.h"
#include "history/query/sentence.h"
#include "history/replay/moment_fields.h"

struct describer describer_new(struct past_question *q, struct past_log *log)
{
    return (struct describer){.q = q, .log = log, .states.log = log, .callers.store = log->store};
}

void describer_free(struct describer *t)
{
    object_states_free(&t->states);
    caller_finder_clear(&t->callers);
    release_finder_free(t->releases);
    t->releases = NULL;
}

bool describer_may_show(const struct describer *t, const struct event *e)
{
    struct past_reader *r = t->q->reader;
    return r->may(r, PAST_RIGHT_LIST, e->kind, e->ns, e->name);
}

void describer_put_sentence(struct describer *t, const struct past_event *e,
                            const struct object *before, const struct object *after,
                            struct buf *text)
{
    struct mp caller = caller_find(&t->callers, &e->txn);
    const struct described_change c = {e, before, after, past_impersonator(&t->callers, &e->txn),
                                       caller};
    const char *joint = "; it was modified during admission by ";
    sentence_put(&c, text);
    for (struct mp_iter it = mp_items(mp_get(caller, "changedBy")); mp_iter_next(&it); joint = ", ")
        buf_printf(text, "%s%.*s", joint, STR_ARGS(mp_str(it.value)));
}

void describer_add(struct describer *t, const struct past_event *e, const struct buf *text,
                   struct record_list *list)
{
    describer_add_released(t, e, text, NULL, list);
}

void describer_add_released(struct describer *t, const struct past_event *e, const struct buf *text,
                            const struct record_list *release, struct record_list *list)
{
    struct mp caller = caller_find(&t->callers, &e->txn);
    struct str impersonator = past_impersonator(&t->callers, &e->txn);
    record_list_add_json(
        list, RECORD(FIELD_TEXT("text", text), MOMENT_FIELDS(e->revision, e->time_ms),
                     FIELD_TEXT("resource", e->event.kind->key),
                     FIELD_GIVEN_TEXT("namespace", e->event.ns),
                     FIELD_GIVEN_TEXT("name", e->event.name), FIELD_GIVEN_TEXT("who", e->txn.user),
                     OMIT_EMPTY(FIELD_MAP("caller", OMIT_EMPTY(FIELD_TEXT("user", impersonator)),
                                          FIELD_COPY("attribution", caller),
                                          FIELD_COPY("observed", caller))),
                     RELEASE_FIELD(release)));
}
