/* Admission guards every write, in the profile `admission`.
 *
 * If a rule matches a write in the log, a webhook of that phase has allowed it: for this user, on this version of the
 * object, and with the content that was stored. Only the leader asks about commands, so a master that replays the log
 * asks nobody. */
#include "checks/admission.h"

#include "proto/object/edit.h"

#define ACCOUNT "system:serviceaccount:kube-system:"

/* --- the questions --- */

static void check_configurations(struct master_process *proc, const struct review *r,
                                 const struct write *w)
{
    struct sim *s = proc->m->sim;
    const struct kind *kind = webhook_rule_kind(r->phase);
    unsigned matching = 0, given = 0;
    for (struct actor *a = world_first(proc->core.world, kind, NULL); a; a = world_next(a, NULL)) {
        unsigned position = webhook_rule_position(a->object);
        matching |= (unsigned)webhook_rule_matches(&webhook_rules[position], w) << position;
    }
    for (size_t i = 0; i < r->configuration_count; i++)
        given |= 1U << webhook_rule_position(r->configurations[i]);
    if (lie_now(s, LIE_WEBHOOK_SKIPPED)) given &= given - 1;
    if (given != matching)
        sim_fail(s, "the rules %#x match %s, but the webhooks %#x are asked", matching,
                 write_describe(w), given);
}

void admission_check_question(struct master_process *proc, const struct review *r)
{
    struct sim *s = proc->m->sim;
    struct write w = write_of_review(r);
    bool leads = system_leads(proc->core.system) && !lie_now(s, LIE_REPLAY_ASKS);
    if (!leads && (r->is_of_command || !call_of(s, w.user)))
        sim_fail(s, "%s only follows the log, but asks about %s", proc->m->name,
                 write_describe(&w));
    if (write_is_exempt(&w) || lie_now(s, LIE_EXEMPT_ASKED))
        sim_fail(s, "a webhook is asked about an exempt write: %s", write_describe(&w));
    check_configurations(proc, r, &w);
}

/* --- from events to the request --- */

static const char *updated_subresource(struct sim *s, const struct logged_write *l)
{
    const struct kind *kind = l->before->id->kind;
    const struct call *call = call_of(s, str_of(l->user));
    if (l->first != EVENT_UPDATED) return "status";
    if ((call && call->scales) || strcmp(l->user, ACCOUNT "horizontal-pod-autoscaler") == 0)
        return "scale";
    /* The controller writes the annotation with the revision as a part of the status. */
    if (kind == kind_deployment && strcmp(l->user, ACCOUNT "deployment-controller") == 0)
        return "status";
    bool finalizes = kind == kind_namespace &&
                     !mp_same(doc_path(l->before->body, "spec"), doc_path(l->after->body, "spec"));
    return finalizes ? "finalize" : "";
}

static struct write write_of_events(struct sim *s, const struct logged_write *l)
{
    const struct ident *id = (l->before ? l->before : l->after)->id;
    struct write w = {str_of(l->user), id->kind, id->ns, id->name, "", RULE_CREATE};
    if (l->binds) {
        w.subresource = "binding";
    } else if (l->deletes) {
        w.operation = RULE_DELETE;
    } else if (l->before) {
        w.operation = RULE_UPDATE;
        w.subresource = updated_subresource(s, l);
    }
    return w;
}

/* --- the verdict behind a write --- */

/* A rule counts for the calls that begin after it is committed. The cluster's own writes may be decided before the
 * previous entry is applied, so for them it counts from the second entry after its own. */
static bool needs_phase(struct sim *s, const struct write *w, uint64_t entry,
                        enum review_phase phase)
{
    const struct call *call = call_of(s, w->user);
    for (unsigned i = 0; i < WEBHOOK_RULES; i++) {
        const struct stored_rule *rule = stored_rule(s, phase, i);
        if (!rule->revision || !webhook_rule_matches(&webhook_rules[i], w)) continue;
        if (call ? rule->revision <= call->revision : entry > rule->entry + 1) return true;
    }
    return false;
}

static bool same_at(const struct doc *a, const struct doc *b, const char *path)
{
    return mp_same(doc_path(a, path), doc_path(b, path));
}

/* The times in managedFields are those of the decision, which comes after the review. */
static bool same_content(const struct doc *a, const struct doc *b)
{
    struct doc *x = edit_doc(a, "metadata.managedFields", (struct str){0});
    struct doc *y = edit_doc(b, "metadata.managedFields", (struct str){0});
    bool same = mp_same(doc_root(x), doc_root(y));
    doc_unref(x);
    doc_unref(y);
    return same;
}

static bool stores_what_was_shown(const struct logged_write *l, const struct write *w,
                                  const struct verdict *v)
{
    if (w->operation == RULE_DELETE) return true;
    const struct doc *stored = l->after->body;
    if (l->binds)
        return mp_is(doc_path(v->shown, "target.name"), l->after->node) &&
               same_at(v->shown, stored, "metadata.annotations.review");
    if (strcmp(w->subresource, "scale") == 0)
        return mp_i64(doc_path(v->shown, "spec.replicas"), 0) ==
               mp_i64(doc_path(stored, "spec.replicas"), 0);
    /* The server's own fields follow the mutation, and a new Job's labels hold the uid that it gets only in the log. */
    if (v->phase == REVIEW_MUTATE || (w->kind == kind_job && !l->before))
        return same_at(v->shown, stored, "metadata.labels.review") &&
               same_at(v->shown, stored, "metadata.labels.seen");
    return same_content(v->shown, stored);
}

static void check_phase(struct sim *s, const struct logged_write *l, const struct write *w,
                        enum review_phase phase)
{
    const char *why = "no webhook has seen";
    uint64_t old_revision = l->before ? l->before->revision : 0;
    bool is_lie_due = !call_of(s, w->user);
    struct verdict *all = is_lie_due && lie_now(s, LIE_UNADMITTED) ? NULL : verdicts_about(s, w);
    bool all_refuse = is_lie_due && lie_now(s, LIE_DENIED_WRITE);
    bool all_differ = is_lie_due && lie_now(s, LIE_ADMITTED_OTHER);
    for (struct verdict *v = all; v; v = v->earlier) {
        /* The master that a client asks for a binding or a creation does not look the object up. */
        bool is_same_version = v->old_revision == old_revision || w->operation == RULE_CREATE;
        if (v->phase != phase || v->is_used || !is_same_version) continue;
        if (v->is_refusal || all_refuse) {
            why = "a webhook has refused";
        } else if (all_differ || !stores_what_was_shown(l, w, v)) {
            why = "a webhook has allowed with another content";
        } else {
            v->is_used = true;
            return;
        }
    }
    sim_fail(s, "revision %llu stores what %s in the %s phase: %s", (unsigned long long)l->revision,
             why, phase == REVIEW_MUTATE ? "mutating" : "validating", write_describe(w));
}

static void check_write(struct sim *s, const struct logged_write *l)
{
    struct write w = write_of_events(s, l);
    struct call *call = call_of(s, w.user);
    if (call) {
        call->is_written = true;
        call_check(s, w.user, call);
    }
    if (write_is_exempt(&w)) return;
    for (enum review_phase phase = REVIEW_MUTATE; phase <= REVIEW_VALIDATE; phase++) {
        if (needs_phase(s, &w, l->entry, phase)) check_phase(s, l, &w, phase);
        /* The simulated clients never set nodeName, so a pod that is created with a node has skipped its binding. */
        struct write binding = {w.user, w.kind, w.ns, w.name, "binding", RULE_CREATE};
        if (call && !l->before && l->after->node && needs_phase(s, &binding, l->entry, phase))
            sim_fail(s, "no webhook has seen the binding in %s", write_describe(&w));
    }
}

/* --- the log --- */

void admission_check_entry_done(struct sim *s)
{
    struct logged_write *l = s->admission_info ? &s->admission_info->open : NULL;
    if (!l || !l->user) return;
    check_write(s, l);
    mem_free(l->user);
    object_unref(l->before);
    object_unref(l->after);
    *l = (struct logged_write){0};
}

void admission_check(struct sim *s, const struct change *c)
{
    if (!s->admission_info) return;
    struct logged_write *l = &s->admission_info->open;
    if (!l->after || !c->before || l->after->id != c->before->id) admission_check_entry_done(s);
    if (!l->user)
        *l = (struct logged_write){.user = mem_strndup(c->txn->user.p, c->txn->user.n),
                                   .revision = c->revision,
                                   .entry = s->counts.entries,
                                   .before = object_ref(c->before),
                                   .first = c->type};
    /* An update, too, removes an object that is being deleted, if it takes the last finalizer away. */
    l->deletes |= c->type == EVENT_DELETING || (!c->after && (!l->after || !l->before->deleted_s));
    l->binds |= c->type == EVENT_BOUND;
    if (c->after) {
        object_unref(l->after);
        l->after = object_ref(c->after);
    }
    s->admission_info->pod_changes += (c->after ? c->after : c->before)->id->kind == kind_pod;
    webhook_rules_note(s, c);
}

uint64_t admission_began_entry(struct sim *s, const struct change *c)
{
    uint64_t began = s->counts.entries;
    if (!s->admission_info || !c->before) return began;
    const struct ident *id = c->before->id;
    struct write w = {c->txn->user, id->kind, id->ns, id->name, "", RULE_UPDATE};
    for (const struct verdict *v = verdicts_about(s, &w); v; v = v->earlier)
        if (v->old_revision == c->before->revision && !v->is_refusal) began = v->asked_entry;
    return began;
}

void admission_rules_start(struct sim *s)
{
    s->admission_info = mem_new(struct admission_info);
}
