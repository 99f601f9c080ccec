/* Finds the Warning Events that components reported about an object, such as a missing class or a failing probe. */
#include "history/query/question.h"
#include "proto/log/admission_traces.h"

/* The search covers about 65,000 revisions. An older problem has either ended or been reported again. */
enum { RUN_MAX = 32, RUNS = 12 };

static bool is_wanted(const struct past_warning *w, const struct past_event *e)
{
    struct mp about = doc_path(e->event.body, "involvedObject");
    struct mp key = mp_get(doc_path(e->event.body, "metadata.annotations"), REFUSAL_RESOURCE);
    const struct event *object = w->about;
    return e->event.body && mp_is(doc_path(e->event.body, "type"), "Warning") &&
           (key.type == MP_STR ? mp_is(key, object->kind->key)
                               : mp_is(mp_get(about, "kind"), object->kind->kind)) &&
           str_eq(mp_str(mp_get(about, "name")), object->name) &&
           (!w->reason || mp_is(doc_path(e->event.body, "reason"), w->reason)) &&
           e->time_ms >= w->from_ms && (!w->to_ms || e->time_ms <= w->to_ms);
}

int past_last_warning(struct past_log *log, const struct past_warning *w, struct past_events *out,
                      struct error *err)
{
    struct past_filter f = {.log = log, .kind = kind_event, .since = w->since, .until = w->until};
    f.ns = w->about->ns.n ? w->about->ns : STR("default");
    f.terms[f.term_count++] = term_within(term_of_kind(f.kind), f.ns);
    f.terms[f.term_count++] = term_of_namespace(f.ns);
    uint64_t block = past_filter_before(&f, block_of(f.until));
    /* The number of blocks to read at once. It starts small, because most matches are near. */
    unsigned run = 1;
    for (int n = 0; block != NO_BLOCK && n < RUNS; n++) {
        struct past_events found = {0};
        int rc = past_filter_run(&f, &block, run, false, &found, err);
        for (size_t i = found.count; i && !out->count; i--)
            if (is_wanted(w, &found.items[i - 1])) past_events_move(out, &found.items[i - 1]);
        past_events_clear(&found);
        if (rc || out->count) return rc;
        block = past_filter_before(&f, block ? block - 1 : NO_BLOCK);
        if (run < RUN_MAX) run *= 2;
    }
    return 0;
}
