/* Finds the webhook, policy or LimitRange that made the failing pod differ from the last pod that worked. */
#include "history/diagnosis/causes/inputs.h"
#include "proto/codec/json.h"

/* What admission did to a field, and the text of the mutating webhooks and policies that may have done it. */
struct mutation {
    struct buf values, rules;
    /* Admission added the field or stopped adding it, as opposed to changing its value. */
    bool is_whole;
};

/* Rules select namespaces by their labels. Webhooks also take instructions, such as a cloud role or the request for a
 * sidecar, from the annotations of a namespace or a ServiceAccount. */
static fact_set examine_mutator(const struct comparison *c, const struct changed_field *f)
{
    enum { DISTINCTIVE_MIN = 6 };
    const struct mutation *m = c->ctx;
    const struct kind *kind = f->change->of->kind;
    if (kind != kind_namespace && kind != kind_serviceaccount)
        return str_starts(f->path, "metadata") || path_has(f->path, "caBundle") ? 0 : FACT_DIFFERS;
    if (path_has(f->path, "labels"))
        return kind == kind_namespace && text_names(buf_str(&m->rules), f->key) ? FACT_DIFFERS : 0;
    if (!path_has(f->path, "annotations") || !m->rules.len) return 0;
    struct str value = mp_str(f->after.type == MP_STR ? f->after : f->before);
    bool is_passed_on = value.n >= DISTINCTIVE_MIN && text_names(buf_str(&m->values), value);
    bool is_switch = m->is_whole && text_has_phrase(f->key, "inject|injection");
    return is_passed_on || is_switch ? FACT_DIFFERS : 0;
}

/* Unlike a webhook, a mutating policy shows which fields it sets. `rule` may also be the binding of a policy. */
static bool may_set_field(struct window *w, struct mp rule, struct str field)
{
    buf_auto struct buf expressions = BUF_INIT;
    value_put_text(mp_path(rule, "spec.mutations"), &expressions);
    window_each_named(policy, w, value_str(rule, "spec.policyName"))
        value_put_text(doc_path(timeline_some_body(w, policy), "spec.mutations"), &expressions);
    return !expressions.len || text_names(buf_str(&expressions), field);
}

void see_admitted_field(void *ctx, const struct difference *d)
{
    const struct comparison *own = ctx;
    const struct pod_inputs *p = own->ctx;
    const struct symptom *s = own->analysis->symptom;
    struct window *w = own->analysis->window;
    struct mutation mutation = {0};
    struct comparison c = {own->analysis, own->link, p->good->id->created_revision,
                           s->pod->id->created_revision, &mutation};
    struct mp asked = timeline_template(w, s->subject, c.bad);
    struct str field = d->path;
    struct timelines mutators = {0};
    /* A changed template explains the field, unless the pod has a value that the template lacks. */
    if (paths_overlap(buf_str(&p->explained), d->path) &&
        (d->after.type != MP_STR || asked.type != MP_MAP || mp_has_part(asked, d->after)))
        return;
    buf_auto struct buf words = BUF_INIT;
    /* Only a newly injected field contributes words. A changed one may just mirror the pod, such as its version. */
    if (d->before.type == MP_END) put_own_words(d->after, d->before, false, &words);
    mutation.is_whole = d->before.type == MP_END || d->after.type == MP_END;
    fact_set facts = examine_pod_field(own, &(struct changed_field){NULL, d->path, d->before,
                                                                    d->after, key_of_path(d->path),
                                                                    .words = buf_str(&words)});
    if (!facts || facts & FACT_RELATED) return;
    c.link.facts |= (facts & ~(fact_set)FACT_UNUSED) | FACT_USED;
    c.link.why = window_printf(w, "admission control gave the failing pod a different %.*s",
                               STR_ARGS(d->path));
    timelines_add(&c.link.via, s->source);
    for (struct str rest = d->path, word; text_next_word(&rest, "-_", &word);) field = word;
    for (unsigned i = 0; i < kind_builtin_count(); i++) {
        const struct kind *kind = kind_at(i);
        if (kind != kind_mutating_webhooks &&
            !(kind_has(kind, KIND_POLICY) && kind_has(kind, KIND_SHAPES)))
            continue;
        window_each(t, w, kind, ALL_NAMESPACES) {
            struct mp body = doc_root(timeline_some_body(w, t));
            if (body.type != MP_MAP || !may_set_field(w, body, field)) continue;
            timelines_add(&mutators, t);
            json_write(body, &mutation.rules);
        }
    }
    if (text_has(d->path, ".resources"))
        window_each(t, w, kind_limitrange, p->ns) timelines_add(&mutators, t);
    timelines_add(&mutators, window_timeline(w, kind_namespace, ALL_NAMESPACES, p->ns));
    timelines_add(&mutators, window_timeline(w, kind_serviceaccount, p->ns, pod_account(p->pod)));
    value_put_text(d->before, &mutation.values);
    value_put_text(d->after, &mutation.values);
    for (unsigned i = 0; i < mutators.count; i++)
        compare_versions(&c, mutators.items[i], examine_mutator);
    buf_free(&mutation.values);
    buf_free(&mutation.rules);
}
