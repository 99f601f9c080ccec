/* Compares the versions of objects, and attributes each difference to the changes that made it. */
#include "history/diagnosis/causes/analysis.h"
#include "proto/codec/json.h"

enum { CHANGES_MAX = 64, REACTS_MS = MINUTE_MS };

struct version_walk {
    const struct comparison *comparison;
    examine_fn *examine;
    struct object_change *change;
    struct buf net; /* The paths that differ between the two versions, one per line. */
    bool has_both;  /* The object existed at both revisions. */
    bool differs;   /* The change has changed a field. */
};

static void see_field(const struct version_walk *c, const struct changed_field *f)
{
    struct suspect s = c->comparison->link;
    fact_set facts = c->examine(c->comparison, f);
    if (facts & FACTS_OF_CONNECTION) s.facts &= ~(fact_set)FACTS_OF_CONNECTION;
    s.facts |= facts;
    if (facts) suspect_add(c->comparison->analysis, c->change, s);
}

static void see_difference(void *ctx, const struct difference *d)
{
    struct version_walk *c = ctx;
    buf_auto struct buf path = BUF_INIT, words = BUF_INIT;
    c->differs |= !str_starts(d->path, "metadata");
    if (window_is_late(c->comparison->analysis->window, 0) ||
        (c->has_both && !paths_overlap(buf_str(&c->net), d->path)))
        return;
    /* Labels that appear or disappear as a whole are examined one by one. */
    bool is_new = d->before.type == MP_END;
    struct mp whole = is_new ? d->after : d->before;
    bool is_labels = str_ends(d->path, "labels") || str_ends(d->path, "annotations");
    if (is_labels && whole.type == MP_MAP && (is_new || d->after.type == MP_END)) {
        for (struct mp_iter it = mp_items(whole); mp_iter_next(&it); buf_clear(&path)) {
            struct difference label = *d;
            buf_append(&path, d->path.p, d->path.n);
            difference_put_key(&path, it.key);
            label.path = buf_str(&path);
            *(is_new ? &label.after : &label.before) = it.value;
            see_difference(c, &label);
        }
        return;
    }
    bool removes = put_own_words(d->before, d->after, true, &words),
         adds = put_own_words(d->after, d->before, true, &words);
    if (!removes && !adds && d->before.type == MP_STR && d->after.type == MP_STR) return;
    if (c->change->of->kind == kind_secret) buf_clear(&words);
    see_field(c,
              &(struct changed_field){c->change, d->path, d->before, d->after, key_of_path(d->path),
                                      buf_str(&words), is_new, .only_adds = !removes});
}

/* Returns the version that a change replaced. An object that is created again is compared with its predecessor. */
static const struct object *version_before(const struct object_change *c, uint64_t good)
{
    const struct object *before = unless_deleted(c->before);
    if (!unless_deleted(c->after)) return before;
    while (!before && c > c->of->changes && (--c)->event->revision > good)
        before = unless_deleted(c->before);
    return before;
}

/* `exists` tells whether the object exists in the bad state. */
static void see_change(struct version_walk *c, bool exists)
{
    const struct object *before = version_before(c->change, c->comparison->good),
                        *after = unless_deleted(c->change->after);
    const char *whole = NULL;
    if (before && after) {
        c->differs = false;
        object_each_difference(c->comparison->analysis->window, before, after, see_difference, c);
        if (!c->differs && !mp_same(object_field(before, "spec"), object_field(after, "spec")))
            whole = "(reordered)";
    } else if (after && exists) {
        whole = "(created)";
    } else if (before && !exists) {
        whole = "(deleted)";
    }
    if (whole)
        see_field(c, &(struct changed_field){c->change, str_of(whole), .is_addition = !before});
}

void compare_versions(const struct comparison *comparison, struct timeline *t, examine_fn *examine)
{
    struct analysis *a = comparison->analysis;
    struct window *w = a->window;
    uint64_t good = comparison->good, bad = comparison->bad ? comparison->bad : a->onset;
    if (t->present && t->present->revision <= good) return;
    const struct object *first = unless_deleted(timeline_at(w, t, good)),
                        *last = unless_deleted(timeline_at(w, t, bad));
    struct version_walk c = {comparison, examine, .has_both = first && last};
    unsigned count = 0;
    object_each_difference(w, first, last, put_difference_path, &c.net);
    for (size_t i = timeline_fold(w, t); i-- && count < CHANGES_MAX;) {
        c.change = &t->changes[i];
        const struct past_event *e = c.change->event;
        if (e->revision <= good) break;
        if (e->revision > bad || event_is_status(&e->event)) continue;
        count += event_is_by_user(w, e);
        see_change(&c, last);
    }
    /* The cause may be among the versions that were not read. */
    if (t->cut > good || (count == CHANGES_MAX && c.net.len)) {
        a->verdict.unfinished = true;
        a->circumstances |= FACT_UNCERTAIN;
    }
    buf_free(&c.net);
}

void suspect_replacement(struct analysis *a, struct timeline *t, uint64_t since,
                         struct suspect link)
{
    size_t count = timeline_fold(a->window, t);
    const struct object *known = unless_deleted(timeline_at(a->window, t, since));
    for (struct object_change *c = t->changes; known && count--; c++) {
        if (c->event->revision <= since || unless_deleted(c->after)) continue;
        if (c->event->revision <= a->onset) suspect_add(a, c, link);
        return;
    }
}

/* --- objects of any kind --- */

/* Returns whether an object without pods has had this failure from its start, and for longer than a start takes. */
static bool fails_from_creation(const struct analysis *a, const struct object_change *creation)
{
    const struct symptom *s = a->symptom;
    if (s->good || kind_has_pods(s->subject->kind)) return false;
    if (s->reason == SYMPTOM_IGNORED || s->reason == SYMPTOM_UNSEEN || s->is_single) return false;
    if (s->to.revision && symptom_ms(a->window, s) < STARTING_MS) return false;
    return s->from.ms - creation->event->time_ms < PROMPT_MS;
}

/* Returns whether the bad status is the controller's response to this very change. */
static bool status_answers(const struct analysis *a, const struct object_change *c)
{
    const struct symptom *s = a->symptom;
    if (!c->after || s->reason != SYMPTOM_CONDITION) return false;
    const struct object *o = timeline_at(a->window, s->subject, s->from.revision);
    return object_observed_generation(o, -1) == object_generation(c->after);
}

static fact_set examine_subject(const struct comparison *c, const struct changed_field *f)
{
    const struct symptom *s = c->analysis->symptom;
    bool is_recent = c->good || s->from.ms - f->change->event->time_ms < REACTS_MS;
    if (str_is(f->path, "(created)"))
        return fails_from_creation(c->analysis, f->change) ? FACT_INPUT : 0;
    if (text_has(f->path, "metadata."))
        return is_recent && text_names(s->message, f->key) ? FACT_INPUT | FACT_NAMED : 0;
    if (is_recent && field_is_named(f, s->message)) return FACT_INPUT | FACT_NAMED;
    /* The comparison of pods covers their template, and no size makes admission reject a pod. */
    if (s->pod || (s->reason == SYMPTOM_REFUSED && str_is(f->path, "spec.replicas"))) return 0;
    bool is_deadline = is_recent && path_has(f->path, "activeDeadlineSeconds");
    if (is_deadline && text_has_phrase(s->message, "deadline")) return FACT_INPUT | FACT_NAMED;
    if (kind_is_workload(s->subject->kind)) {
        bool is_timing = is_recent && path_has(f->path, "schedule|timeZone|concurrencyPolicy");
        return is_timing || is_deadline ? FACT_INPUT : FACT_RELATED;
    }
    return !f->only_adds && status_answers(c->analysis, f->change) ? FACT_INPUT : FACT_RELATED;
}

/* A new object breaks a subject only if that worked without it, and the failure cites it. */
static fact_set examine_new_reference(const struct comparison *c,
                                      const struct object_change *creation)
{
    const struct symptom *s = c->analysis->symptom;
    if (!c->good || !text_names(s->message, creation->of->name)) return 0;
    bool came_with_subject =
        s->subject->count && events_have_same_user(s->subject->changes[0].event, creation->event);
    return came_with_subject ? 0 : FACT_NAMED;
}

static fact_set examine_reference(const struct comparison *c, const struct changed_field *f)
{
    const struct symptom *s = c->analysis->symptom;
    const struct timeline *t = f->change->of;
    bool is_cited = text_names(s->message, t->name);
    if (str_is(f->path, "(reordered)")) return 0;
    if (str_is(f->path, "(created)")) return examine_new_reference(c, f->change);
    if (str_is(f->path, "(deleted)")) return is_cited ? FACT_NAMED : FACT_INPUT;
    bool is_named = field_is_named(f, s->message) || names_member(s->message, f->before);
    bool is_removal = f->after.type == MP_END;
    if (path_has(f->path, "metadata"))
        return is_named && !kind_has_pods(t->kind) && path_has(f->path, "labels") ? FACT_NAMED : 0;
    if (kind_has_pods(t->kind))
        return is_named && (f->is_addition || is_removal) ? FACT_NAMED : FACT_RELATED;
    if (is_named) return FACT_NAMED;
    if (f->is_addition) return FACT_RELATED;
    if (is_cited) return FACT_MENTIONED;
    return str_starts(f->path, "data") && (is_removal || c->good) ? FACT_INPUT : FACT_RELATED;
}

/* A volume stays reserved for the UID of its claim, so a new claim that asks for the same one waits for ever. */
static void compare_claim(struct analysis *a, struct timeline *claim, uint64_t good)
{
    struct str volume = mp_str(timeline_field(a->window, claim, good, "spec.volumeName"));
    if (volume.n &&
        str_eq(volume, mp_str(timeline_field(a->window, claim, a->onset, "spec.volumeName"))))
        suspect_replacement(
            a, claim, good,
            link_via(a, FACT_NEEDED, "the volume is reserved for the earlier %s", claim));
}

/* Compares the objects in `used` and those that `value` refers to, and inherits from their symptoms. */
static void compare_references(struct analysis *a, struct mp value, struct timelines *used,
                               uint64_t good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    const struct comparison c = {a, LINK(FACT_INPUT, "it depends on this object"), .good = good};
    value_add_references(w, value, s->subject->ns, used);
    for (unsigned i = 0; i < used->count; i++) {
        struct timeline *t = used->items[i];

        if (t == s->subject || (t->kind == kind_service && s->pod)) continue;
        compare_versions(&c, t, examine_reference);
        if (t->kind == kind_pvc && s->reason == SYMPTOM_CLAIM) compare_claim(a, t, good);
        if (t->kind == kind_service) follow_service(a, t, 0, FACT_NEEDED);
        /* A claim leads on to its class and its volume, and a custom resource to whatever it refers to. */
        if (t->kind == kind_pvc || t->kind == kind_pv || t->kind->custom)
            value_add_references(w, timeline_field(w, t, a->onset, "spec"), t->ns, used);
        symptoms_examine(a->all, t->ns);
        if (t->kind == kind_service) continue;
        analysis_each_symptom(other, a) {
            if (other->subject != t || other->reason == SYMPTOM_SET_BACK ||
                !analysis_coincides(a, other, s->from))
                continue;
            fact_set facts =
                !other->minor || text_names(s->message, t->name) ? FACT_NEEDED : FACT_INPUT;
            analysis_inherit(a, other,
                             link_via(a, facts, "it depends on %s, which has a symptom", t));
        }
    }
}

void compare_subject(struct analysis *a, uint64_t good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct timeline *t = s->subject;
    const struct object *o = timeline_at(w, t, a->onset);
    struct timelines used = {0};
    buf_auto struct buf text = BUF_INIT;

    a->verdict.checked[CHECK_OBJECT] = a->verdict.checked[CHECK_REFERENCES] = true;
    w->too_short |= good && good < w->first_revision;
    compare_versions(&(struct comparison){a, LINK(0, "it wrote the object itself"), .good = good},
                     t, examine_subject);
    /* A name in the message counts if the object has it too, or if the message also gives its kind. */
    value_put_text(object_field(o, "spec"), &text);
    if (!s->pod) value_add_references(w, object_field(o, "spec"), t->ns, &used);
    for (struct str rest = s->message, word; text_next_word(&rest, "-.", &word);)
        window_each_named(other, w, word) {
            if (other->kind == kind_pod || other->kind == kind_namespace) continue;
            if (other->ns.n && !str_eq(other->ns, t->ns)) continue;
            if (text_mentions_kind(w, s->message, other->kind) ||
                (!str_eq(word, t->name) && text_names(buf_str(&text), word)))
                timelines_add(&used, other);
        }
    /* The message may give only a kind, as in "no ReferenceGrant allows this". */
    analysis_each_change(u, a, good ? good : UINT64_MAX) {
        const struct kind *kind = u->of->kind;
        bool alters =
            u->event->event.type == EVENT_REMOVED || u->event->event.type == EVENT_UPDATED;
        if (!alters || u->event->revision > a->onset || kind == t->kind || kind_is_workload(kind))
            continue;
        /* The kinds of the core group, such as Secret and Service, occur in too many messages to identify an object. */
        if (str_of(kind->group).n && text_mentions_kind(w, s->message, kind) &&
            (!u->of->ns.n || str_eq(u->of->ns, t->ns) || text_names(buf_str(&text), u->of->ns)))
            timelines_add(&used, u->of);
    }
    if (t->kind->custom) text_add_services(w, buf_str(&text), t->ns, true, &used);
    const struct object *referrer = s->pod ? s->pod : o;
    compare_references(a, doc_root(referrer ? referrer->body : NULL), &used, good);
}

/* The context is the text of the rule, which may select namespaces by their labels. */
static fact_set examine_admission(const struct comparison *c, const struct changed_field *f)
{
    if (f->change->of->kind == kind_namespace)
        return text_has(f->path, "labels") && text_names(buf_str(c->ctx), f->key) ? FACT_NAMED : 0;
    if (text_has(f->path, "metadata.|(deleted)")) return 0;
    if (path_has(f->path, "timeoutSeconds")) {
        bool is_lower = mp_i64(f->after, 0) < mp_i64(f->before, 0);
        return is_lower && c->analysis->verdict.failure == FAILURE_TIMEOUT ? FACT_FITS : 0;
    }
    return c->good || f->change->before ? FACT_NAMED : FACT_DIFFERS;
}

void compare_admission(struct analysis *a, uint64_t good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    for (unsigned i = 0; i < kind_builtin_count() && text_has(s->message, "webhook|policy|Policy");
         i++) {
        if (!str_starts(str_of(kind_at(i)->group), "admissionregistration")) continue;
        window_each(t, w, kind_at(i), ALL_NAMESPACES) {
            const struct object *o = timeline_at(w, t, a->onset);
            struct mp rule = object_field(o, "spec");
            bool named = text_names(s->message, t->name) ||
                         text_names(s->message, mp_str(mp_get(rule, "policyName")));
            mp_each(it, object_field(o, "webhooks"))
                if (text_names(s->message, mp_str(mp_get(it.value, "name")))) {
                    named = true;
                    rule = it.value;
                }
            if (!o || !named) continue;
            struct timelines used = {0};
            buf_auto struct buf text = BUF_INIT;
            struct str parameter = mp_str(mp_path(rule, "paramRef.name"));
            json_write(rule, &text);
            if (parameter.n) {
                window_load(w, mp_str(mp_path(rule, "paramRef.namespace")));
                window_each_named(other, w, parameter)
                    if (other->ns.n) timelines_add(&used, other);
            }
            struct comparison c = {a,
                                   LINK(FACT_INPUT, "it decides what a webhook or policy rejects"),
                                   good, .ctx = &text};
            compare_versions(&c, t, examine_admission);
            compare_versions(&c, window_timeline(w, kind_namespace, ALL_NAMESPACES, s->subject->ns),
                             examine_admission);
            compare_references(a, rule, &used, good ? good : o->id->created_revision);
        }
    }
}
