/* Simulates admission webhooks. The answer depends only on the object's label `wanted`. Its delay is random: it comes at
 * once, after the leader has changed, after clients have stopped waiting, or never. This checks that the log does not
 * depend on when an answer arrives. The profile `admission` has other webhooks (webhooks.c). */
#include "checks/admission.h"

#include "base/mem.h"
#include "proto/object/edit.h"

static void reviewer_change(struct review *r)
{
    static const char yes[] = "\xa3yes"; /* msgpack */
    if (r->document) {
        struct doc *given = r->document;
        r->document = edit_doc(given, "metadata.labels.seen", (struct str){yes, 4});
        r->changed = true;
        doc_unref(given);
    }
    if (!r->next) return;
    r->body = edit_doc(r->next->body, "metadata.labels.seen", (struct str){yes, 4});
    r->changed = true;
}

static void reviewer_answer(void *arg)
{
    struct review *r = arg;
    struct master_process *proc = r->data;
    struct mp wanted = doc_path(r->next ? r->next->body : r->document, "metadata.labels.wish");
    if (mp_is(wanted, "refuse"))
        result_refuse(&r->result, 403, "Forbidden", "admission webhook denied the request");
    else if (r->phase == REVIEW_MUTATE)
        reviewer_change(r);
    system_reviewed(proc->core.system, r);
    process_wake(proc);
}

static void reviewer_review(struct reviewer *v, struct review *r)
{
    struct master_process *proc = container_of(v, struct master_process, reviewer);
    struct sim *s = proc->m->sim;
    s->counts.reviews++;
    if (s->admission) {
        sim_webhooks_review(proc, r);
        return;
    }
    r->data = proc;
    if (random_chance(s, 20) && !s->faults_over) {
        review_free(r); /* it never answers */
        return;
    }
    uint64_t us = random_chance(s, 100) ? 25 * US : random_chance(s, 300) ? 2 * US : 50 * MS;
    sim_after(s, proc, 1 + random_below(s, us), reviewer_answer, r);
}

struct reviewer *sim_reviewer(struct master_process *proc)
{
    proc->reviewer.review = reviewer_review;
    return &proc->reviewer;
}
