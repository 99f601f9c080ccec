/* Runs the built-in mutating plugins between the two rounds of a review, so that a reinvoked webhook or policy sees
 * what they make of the first round's changes, such as the default limits of an added container. */
#include "api/webhooks/webhooks_internal.h"

#include "actors/system/review_plugins.h"
#include "base/mem.h"

struct plugins_query {
    struct gate_query query;
    struct admission_call *v;
    struct doc *document;
    void (*then)(struct admission_call *v);
};

static void plugins_on_core(struct gate_query *a, struct system *s)
{
    struct plugins_query *q = container_of(a, struct plugins_query, query);
    review_plugins_run(system_world(s), q->v->r, &q->document);
}

/* A failed query leaves the document as it was. The plugins run once more before the object is stored. */
static void plugins_done(struct gate_query *a, int status)
{
    mem_auto struct plugins_query *q = container_of(a, struct plugins_query, query);
    (void)status;
    q->v->changes += subject_set(&q->v->subject, doc_root(q->document));
    doc_unref(q->document);
    q->then(q->v);
}

static bool may_reinvoke(const struct admission_call *v)
{
    for (size_t i = 0; i < v->count; i++)
        if (webhook_may_be_reinvoked(&v->list[i])) return true;
    for (size_t i = 0; i < v->policies.count; i++)
        if (v->policies.items[i].reinvoked) return true;
    return false;
}

bool reinvocation_prepare(struct admission_call *v, void (*then)(struct admission_call *v))
{
    /* No plugin mutates a custom resource. */
    if (v->has_rerun_plugins || !v->changes || v->r->kind->custom || !may_reinvoke(v)) return true;
    v->has_rerun_plugins = true;
    struct plugins_query *q = mem_new(struct plugins_query);
    *q = (struct plugins_query){.query = {.home = v->w->options.home,
                                          .freshness = FRESH_ANY,
                                          .on_core = plugins_on_core,
                                          .done = plugins_done},
                                .v = v,
                                .document = doc_new(v->subject.now.data, v->subject.now.len),
                                .then = then};
    gate_query(v->w->options.gate, &q->query);
    return false;
}
