/* Follows failing pods to what their programs get from the Kubernetes API: their identity, the kinds that they request,
 * and the objects that they read. Apart from denials, no log of the cluster shows such use, but the errors may. */
#include "history/diagnosis/causes/analysis.h"

static struct timeline *failing_account(const struct analysis *a)
{
    const struct symptom *s = a->symptom;
    return window_timeline(a->window, kind_serviceaccount, s->subject->ns,
                           pod_account(object_root(s->pod)));
}

bool is_denied_without_loss(struct analysis *a, struct pod_run good)
{
    struct timeline *account = failing_account(a);
    /* The roles of other namespaces may not have been read. */
    mem_auto char *scopes =
        mem_printf("at the cluster scope|namespace \"%.*s\"|namespace \\\"%.*s\\\"",
                   STR_ARGS(account->ns), STR_ARGS(account->ns));
    if (!text_has(a->errors, "is forbidden: User") || !text_has(a->errors, scopes)) return false;
    if (!str_eq(account->name, pod_account(object_root(good.pod)))) return false;
    return account_keeps_permissions(a->all, account, good.started, a->onset);
}

/* A token names the UID of its ServiceAccount, so it is not valid for a new one with the same name. A kubelet renews
 * it within an hour. */
static void follow_account(struct analysis *a, uint64_t since)
{
    const struct object *pod = a->symptom->pod;
    struct timeline *account = failing_account(a);
    if (!mp_has_member(object_field(pod, "spec.volumes"), "serviceAccountToken", NULL)) return;
    uint64_t renewed = analysis_revision_before(a, HOUR_MS);
    if (since < renewed) since = renewed;
    if (since < pod->id->created_revision) since = pod->id->created_revision;
    /* Any server may answer "unauthorized". It counts as the API's answer only if the account has a role of its own. */
    bool fits = text_has_phrase(a->errors, "unauthorized|provide credentials") &&
                !text_has(a->errors, "http://") &&
                account_has_rule_for(a->all, account, STR(""), STR(""));
    fact_set facts = fits ? FACT_INPUT | FACT_FITS | if_unchanged(a) : FACT_RELATED;
    suspect_replacement(
        a, account, since,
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
    struct timeline *account = failing_account(a);
    /* Every server that is written in Go has the same page, so that counts only for a pod that has just begun to
     * fail. */
    bool fits = text_has_phrase(a->errors, "find the requested resource|no matches for kind") ||
                (a->symptom->was_ready && text_has(a->errors, "404 page not found"));
    analysis_each_change(u, a, since) {
        if (u->of->kind != kind_crd || u->event->revision > a->onset) continue;
        struct object_change *c = timeline_change(a->window, u->of, u->event->revision);
        if (!c || !withdraws_version(c)) continue;
        struct str group = mp_str(object_field(c->before, "spec.group"));
        if (!account_has_rule_for(a->all, account, group,
                                  mp_str(object_field(c->before, "spec.names.plural"))))
            continue;
        suspect_add(a, c,
                    link_via(a, fits ? FACT_INPUT | FACT_FITS | if_unchanged(a) : FACT_RELATED,
                             "it stopped serving a version of a kind that %s may request",
                             account));
    }
}

/* Returns whether one line of the errors reports the object as missing, as `jobs.batch "migrate" not found` does. */
static bool is_reported_missing(const struct analysis *a, const struct timeline *t)
{
    for (struct str rest = a->errors, line; rest.n && str_split(&rest, '\n', &line);)
        if (text_names(line, t->name) && text_has_phrase(line, "not found") &&
            text_mentions_kind(a->window, line, t->kind))
            return true;
    return false;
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
    /* The name of a workload is usually that of a program, and restarting pods is never a cause. */
    return !kind_has_pods(t->kind) || (t->kind != kind_pod && is_reported_missing(a, t));
}

static fact_set examine_read_object(const struct comparison *c, const struct changed_field *f)
{
    const struct timeline *t = f->change->of;
    if (str_is(f->path, "(deleted)") && is_reported_missing(c->analysis, t))
        return FACT_INPUT | FACT_NAMED;
    return kind_has_pods(t->kind) ? 0 : examine_contents(c, f);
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
