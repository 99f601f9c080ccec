/* The webhooks of the profile `admission`. Each has a mood that changes every few seconds, and all are prompt once the
 * faults are over. They stand for the whole reviewer of a master (src/api/webhooks), so no HTTP call is made. */
#include "checks/admission.h"

#include "proto/object/edit.h"
#include "proto/object/object_fields.h"

/* Of the moods of several webhooks, the last in this order counts. */
enum mood { MOOD_PROMPT, MOOD_SLOW, MOOD_FICKLE, MOOD_REFUSING, MOOD_SILENT };

struct question {
    struct master_process *asker;
    struct review *review;
    uint64_t entry;
    bool refuses;
};

/* --- mutations --- */

/* The clients of these config maps expect no refusals (checks/linearizability.c), so the webhooks let them pass. */
static bool is_key(const struct review *r)
{
    return r->kind == kind_configmap && r->name[0] == 'k' && r->name[1] >= '0' && r->name[1] <= '9';
}

/* Returns the mutated object. A creation gets a unique number. An update always gets the same label, because a new
 * value each time would make controllers update the object without end. */
static struct doc *marked(struct sim *s, const struct review *r, const struct doc *given)
{
    if (r->operation == RULE_UPDATE)
        return edit_field(given, FIELD_TEXT("metadata.labels.seen", "yes"));
    const char *path = r->subresource ? "metadata.annotations.review" : "metadata.labels.review";
    return edit_field(given, FIELD_DIGITS(path, (int64_t)++s->admission_info->mutations));
}

static void mutate(struct sim *s, struct review *r)
{
    struct str subresource = istr_str(r->subresource);
    const struct doc *given = r->next ? r->next->body : r->document;
    if (!given || is_key(r) || str_is(subresource, "scale") || str_is(subresource, "finalize"))
        return;
    /* The status of a custom object cannot bring a label with it. */
    if (r->kind->custom && subresource.n) return;
    if (r->operation == RULE_UPDATE && mp_is(doc_path(given, "metadata.labels.seen"), "yes"))
        return;
    struct doc *changed = marked(s, r, given);
    r->changed = true;
    r->notes = sim_doc("{'changedBy':['webhook a.sim.example']}");
    if (r->next) {
        r->body = changed;
        r->status = status_whole(r->next->status);
        r->node = r->next->node;
    } else {
        doc_unref(r->document);
        r->document = changed;
    }
}

/* --- answers --- */

/* A webhook chooses its code. Clients get only 403, because they take some of the others for defects of the API. */
static void refuse(struct sim *s, struct review *r, enum review_phase phase)
{
    static const int codes[] = {400, 403, 404, 409, 422, 429, 500, 503, 504};
    size_t chosen =
        (sim_seed_hash(s, "refusals") + phase + s->now_us / (20 * US)) % COUNT_OF(codes);
    result_refuse(&r->result, r->is_own ? codes[chosen] : 403, "Forbidden", WEBHOOK_DENIAL);
    r->notes = sim_doc("{'refusedBy':['webhook a.sim.example']}");
}

static void question_answer(void *arg)
{
    struct question *q = arg;
    struct sim *s = q->asker->m->sim;
    if (q->refuses)
        refuse(s, q->review, q->review->phase);
    else if (q->review->phase == REVIEW_MUTATE)
        mutate(s, q->review);
    verdict_add(q->asker, q->review, q->entry);
    system_reviewed(q->asker->core.system, q->review);
    process_wake(q->asker);
    mem_free(q);
}

static enum mood mood_of(struct sim *s, struct stored_rule *rule)
{
    if (s->now_us >= rule->mood_until_us) {
        rule->mood =
            random_chance(s, 600) ? MOOD_PROMPT : random_between(s, MOOD_SLOW, MOOD_SILENT);
        rule->mood_until_us = s->now_us + random_between(s, 1 * US, 20 * US);
    }
    return rule->mood;
}

static enum mood worst_mood(struct sim *s, const struct review *r)
{
    enum mood worst = MOOD_PROMPT;
    for (size_t i = 0; !s->faults_over && i < r->configuration_count; i++) {
        unsigned position = webhook_rule_position(r->configurations[i]);
        enum mood mood = mood_of(s, stored_rule(s, r->phase, position));
        if (mood > worst) worst = mood;
    }
    return worst;
}

void sim_webhooks_review(struct master_process *proc, struct review *r)
{
    struct sim *s = proc->m->sim;
    admission_check_question(proc, r);
    enum mood mood = is_key(r) ? MOOD_PROMPT : worst_mood(s, r);
    uint64_t us = random_between(s, 1, is_key(r) ? 100 : mood == MOOD_SLOW ? 3 * US : 20 * MS);
    if (mood == MOOD_SILENT) us += r->timeout_ms * (uint64_t)MS + 2 * US;
    struct question *q = mem_new(struct question);
    *q = (struct question){.asker = proc,
                           .review = r,
                           .entry = s->counts.entries,
                           .refuses = mood >= MOOD_REFUSING ||
                                      (mood == MOOD_FICKLE && random_chance(s, 400))};
    sim_after(s, proc, us, question_answer, q);
}
