/* Keeps what the webhooks have answered, and what the clients were told. A writer that is refused must back off, and a
 * call that was refused must not be in the log. */
#include "checks/admission.h"

#define CALLER "call-"

/* --- the calls of clients --- */

char *call_begin(struct sim *s, const char *method, const char *target)
{
    struct admission_info *f = s->admission_info;
    mem_grow(f->calls, f->call_count, f->call_capacity, 1024);
    f->calls[f->call_count] =
        (struct call){.revision = s->truth.revision,
                      .scales = str_ends(str_of(target), "/scale"),
                      .is_single = strcmp(method, "DELETE") != 0 || !strstr(target, "Selector=")};
    return mem_printf(CALLER "%zu", f->call_count++);
}

struct call *call_of(struct sim *s, struct str user)
{
    uint64_t number;
    size_t prefix = strlen(CALLER);
    bool is_call = str_starts(user, CALLER) &&
                   str_to_u64((struct str){user.p + prefix, user.n - prefix}, &number);
    return is_call ? &s->admission_info->calls[number] : NULL;
}

void call_check(struct sim *s, struct str user, const struct call *call)
{
    if (call->is_single && call->is_refused && call->is_written)
        sim_fail(s, "%.*s was told that a webhook has refused it, but is in the log",
                 STR_ARGS(user));
}

void call_answered(struct sim *s, const char *user, struct mp answer)
{
    struct call *call = call_of(s, str_of(user));
    call->is_refused = str_ends(mp_str(mp_get(answer, "message")), WEBHOOK_DENIAL) ||
                       (call->is_written && lie_now(s, LIE_DENIED_CALL));
    call_check(s, str_of(user), call);
}

/* --- the answers of webhooks --- */

struct write write_of_review(const struct review *r)
{
    return (struct write){.user = mp_str(doc_path(r->requester, "user.username")),
                          .kind = r->kind,
                          .ns = r->ns,
                          .name = r->name,
                          .subresource = r->subresource ? r->subresource : "",
                          .operation = r->operation};
}

char *write_describe(const struct write *w)
{
    return mem_printf("%s %s%s%s %s/%s by %.*s", rule_operation_name(w->operation),
                      w->kind->resource, *w->subresource ? "/" : "", w->subresource,
                      w->ns ? w->ns : "", w->name, STR_ARGS(w->user));
}

struct verdict *verdicts_about(struct sim *s, const struct write *w)
{
    mem_auto char *key = write_describe(w);
    return map_get(&s->admission_info->verdicts, key, strlen(key));
}

/* The limit leaves room for the first steps of a pause that doubles. A controller tries again at once if the object or
 * one of its pods changes, so only the attempts without such a reason count. */
static void check_backoff(struct sim *s, const struct verdict *newest, const char *write)
{
    enum { WINDOW_US = 5 * US, REFUSALS_MAX = 15 };
    unsigned refusals = lie_now(s, LIE_NO_BACKOFF) ? REFUSALS_MAX : 0;
    for (const struct verdict *v = newest; v && v->at_us + WINDOW_US > s->now_us; v = v->earlier) {
        const struct verdict *before = v->earlier;
        while (before && !before->is_refusal) before = before->earlier;
        bool has_reason = before && before->pod_changes != v->pod_changes;
        refusals += v->is_refusal && !has_reason && v->asker == newest->asker &&
                    v->old_revision == newest->old_revision;
    }
    if (refusals > REFUSALS_MAX)
        sim_fail(s, "%s does not back off: it was refused %u times in %d s", write, refusals,
                 WINDOW_US / US);
}

void verdict_add(struct master_process *asker, const struct review *r, uint64_t asked_entry)
{
    struct sim *s = asker->m->sim;
    struct write w = write_of_review(r);
    struct verdict *v = mem_new(struct verdict);
    struct doc *shown = r->body ? r->body : r->next ? r->next->body : r->document;
    *v = (struct verdict){.phase = r->phase,
                          .old_revision = r->old ? r->old->revision : 0,
                          .shown = doc_ref(shown),
                          .is_refusal = r->result.http >= 400,
                          .at_us = s->now_us,
                          .asked_entry = asked_entry,
                          .pod_changes = s->admission_info->pod_changes,
                          .asker = asker};
    char *key = write_describe(&w);
    v->earlier = map_put(&s->admission_info->verdicts, key, strlen(key), v);
    sim_log(s, "%s: %s %s at r%llu: %d", asker->m->name,
            r->phase == REVIEW_MUTATE ? "mutating" : "validating", key,
            (unsigned long long)v->old_revision, v->is_refusal ? r->result.http : 200);
    if (v->is_refusal) check_backoff(s, v, key);
}
