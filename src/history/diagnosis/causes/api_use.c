/* Follows failing pods to what their programs get from the Kubernetes API: their identity, the kinds that they request,
 * and the objects that they read. Apart from denials, no log of the cluster shows such use, but the errors may. */
#include "history/diagnosis/causes/analysis.h"

/* A token names the UID of its ServiceAccount, so it is not valid for a new one with the same name. */
static void follow_account(struct analysis *a, uint64_t since)
{
    const struct symptom *s = a->symptom;
    struct mp pod = object_root(s->pod);
    uint64_t created = s->pod->id->created_revision;
    if (!mp_has_member(mp_path(pod, "spec.volumes"), "serviceAccountToken", NULL)) return;
    struct timeline *account =
        window_timeline(a->window, kind_serviceaccount, s->subject->ns, pod_account(pod));
    bool fits = text_has_phrase(a->errors, "unauthorized|provide credentials");
    fact_set facts = fits ? FACT_INPUT | FACT_FITS | if_unchanged(a) : FACT_RELATED;
    suspect_replacement(
        a, account, since > created ? since : created,
        link_via(a, facts, "the pods' tokens are valid only for the earlier %s", account));
}

static bool serves_version(const struct object *definition, struct mp name)
{
    mp_each(it, object_field(unless_deleted(definition), "spec.versions"))
        if (mp_same(mp_get(it.value, "name"), name))
            return mp_bool(mp_get(it.value, "served"), false);
    return false;
}

static bool withdraws_version(const struct object_change *c)
{
    mp_each(it, object_field(c->before, "spec.versions")) {
        struct mp name = mp_get(it.value, "name");
        if (serves_version(c->before, name) && !serves_version(c->after, name)) return true;
    }
    return false;
}

/* A request for a version that is no longer served gets the status 404, whose text does not name the kind. */
static void follow_definitions(struct analysis *a, uint64_t since)
{
    const struct symptom *s = a->symptom;
    bool fits = text_has_phrase(a->errors, "404|find the requested resource|no matches for kind");
    analysis_each_change(u, a, since) {
        if (u->of->kind != kind_crd || u->event->revision > a->onset) continue;
        struct object_change *c = timeline_change(a->window, u->of, u->event->revision);
        if (!c || !withdraws_version(c)) continue;
        struct str group = mp_str(object_field(c->before, "spec.group"));
        if (!account_has_rule_for(a->all, s->subject->ns, pod_account(object_root(s->pod)), group,
                                  mp_str(object_field(c->before, "spec.names.plural"))))
            continue;
        suspect_add(a, c,
                    LINK(fits ? FACT_INPUT | FACT_FITS | if_unchanged(a) : FACT_RELATED,
                         "it stopped serving a version of a kind that the pods may request"));
    }
}

/* Returns whether the program can have got this object from the API, as opposed to only having its name. */
static bool may_be_read(struct analysis *a, const struct timeline *t)
{
    struct window *w = a->window;
    const struct timeline *subject = a->symptom->subject;
    if (t->kind == kind_service || t->kind == kind_endpoints || !analysis_may_see(a, t))
        return false;
    if ((t->ns.n && !str_eq(t->ns, subject->ns)) || str_eq(t->name, subject->name)) return false;
    if (window_timeline(w, kind_service, subject->ns, t->name)->present) return false;
    /* The name of a workload is usually that of a program, unless its kind comes with it. */
    return !kind_has_pods(t->kind) || text_mentions_kind(w, a->log, t->kind);
}

static fact_set examine_read_object(const struct comparison *c, const struct changed_field *f)
{
    const struct analysis *a = c->analysis;
    bool is_missed = str_is(f->path, "(deleted)") && text_has_phrase(a->errors, "not found") &&
                     text_mentions_kind(a->window, a->log, f->change->of->kind);
    if (is_missed) return FACT_INPUT | FACT_NAMED;
    return kind_has_pods(f->change->of->kind) ? 0 : examine_contents(c, f);
}

static void follow_named_objects(struct analysis *a, uint64_t since)
{
    struct timelines named = {0};
    for (struct str rest = a->errors, word; text_next_word(&rest, "-.", &word);)
        window_each_named(t, a->window, word)
            if (may_be_read(a, t)) timelines_add(&named, t);
    const struct comparison c = {a, LINK(FACT_RELATED | FACT_MENTIONED, "the pods may read it"),
                                 .good = since};
    for (unsigned i = 0; i < named.count; i++)
        compare_versions(&c, named.items[i], examine_read_object);
}

void follow_api_use(struct analysis *a, uint64_t since)
{
    follow_account(a, since);
    follow_definitions(a, since);
    follow_named_objects(a, since);
}
