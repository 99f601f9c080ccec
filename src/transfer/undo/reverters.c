#include "transfer/undo/reverters.h"

#include "base/map.h"
#include "base/mem.h"
#include "history/versions/members.h"

struct inspection {
    struct past_cli *past;
    struct undo_steps *steps;
    struct map lists; /* Maps each path that was requested to its items, as a struct mp. */
    const struct undo_step *step;
    struct mp metadata; /* The metadata of the step's object. */
    struct buf warning;
};

/* Returns the items of a list, or MP_END if it cannot be read. */
static struct mp list_once(struct inspection *i, const struct buf *path)
{
    struct mp *items = map_get(&i->lists, path->data, path->len);
    if (items) return *items;
    session_answer_auto struct session_answer answer = {0};
    struct arena *memory = i->steps->memory;
    items = arena_new_of(memory, struct mp);
    if (!past_cli_ask(i->past, path->data, &answer, NULL))
        *items = mp_get(mp_read(arena_text(memory, buf_str(&answer.packed)), answer.packed.len),
                        "items");
    map_put(&i->lists, arena_text(memory, buf_str(path)), path->len, items);
    return *items;
}

static struct str mark_of(const struct inspection *i, const char *map, const char *key)
{
    return mp_str(mp_get(mp_get(i->metadata, map), key));
}

/* ---- Deployment tools */

/* An Application outside Argo CD's own namespace is tracked as "NAMESPACE_NAME". */
static struct mp find_application(struct inspection *i, struct str tracked)
{
    buf_auto struct buf path = BUF_INIT, selector = BUF_INIT;
    struct str name = {0};
    while (str_split(&tracked, '_', &name)) continue;
    buf_puts(&path, "/apis/argoproj.io/v1alpha1/applications");
    buf_printf(&selector, "metadata.name=%.*s", STR_ARGS(name));
    session_put_param(&path, "fieldSelector", selector.data);
    return mp_at(list_once(i, &path), 0);
}

static bool by_argo_cd(struct inspection *i)
{
    struct str id = mark_of(i, "annotations", "argocd.argoproj.io/tracking-id"), name = {0};
    if (!str_split(&id, ':', &name)) name = mark_of(i, "labels", "argocd.argoproj.io/instance");
    bool certain = name.n;
    /* Argo CD 2 uses this label by default, but so do most Helm charts. */
    if (!certain) name = mark_of(i, "labels", "app.kubernetes.io/instance");
    struct mp app = name.n ? find_application(i, name) : (struct mp){0};
    if (!certain && app.type == MP_END) return false;
    struct mp automated = mp_path(app, "spec.syncPolicy.automated");
    struct str repository = mp_str(mp_path(app, "spec.source.repoURL")),
               commit = mp_str(mp_path(app, "status.sync.revision"));
    bool heals = mp_bool(mp_get(automated, "selfHeal"), false) &&
                 mp_bool(mp_get(automated, "enabled"), true);
    buf_printf(&i->warning,
               "Argo CD (application %.*s) will revert the undo %s, unless Git has the same "
               "values. Revert the commit in Git",
               STR_ARGS(name),
               heals                ? "within seconds, because self-heal is on"
               : app.type == MP_END ? "at its next sync, or within seconds if self-heal is on"
                                    : "at its next sync");
    /* A repository's URL can contain a password. */
    if (repository.n &&
        (str_starts(repository, "git@") || !memchr(repository.p, '@', repository.n)))
        buf_printf(&i->warning, " (%.*s%s%.*s)", STR_ARGS(repository), commit.n ? ", now at " : "",
                   (int)(commit.n < 12 ? commit.n : 12), str_not_null(commit.p));
    if (heals || app.type == MP_END)
        buf_printf(&i->warning, ", or first run 'argocd app set %.*s --sync-policy none'",
                   STR_ARGS(name));
    return true;
}

static bool by_flux(struct inspection *i)
{
    static const char off[] = "kustomize.toolkit.fluxcd.io/reconcile";
    struct str release = mark_of(i, "labels", "helm.toolkit.fluxcd.io/name"),
               name =
                   release.n ? release : mark_of(i, "labels", "kustomize.toolkit.fluxcd.io/name"),
               ns = mark_of(i, "labels",
                            release.n ? "helm.toolkit.fluxcd.io/namespace"
                                      : "kustomize.toolkit.fluxcd.io/namespace");
    if (!name.n || str_is(mark_of(i, "annotations", off), "disabled") ||
        str_is(mark_of(i, "labels", off), "disabled"))
        return false;
    buf_printf(
        &i->warning,
        "Flux will revert the undo at its next %s, unless Git has the same values. Revert the "
        "commit in Git, or first run 'flux suspend %s %.*s%s%.*s'",
        release.n ? "upgrade or drift correction" : "reconciliation",
        release.n ? "helmrelease" : "kustomization", STR_ARGS(name), ns.n ? " -n " : "",
        STR_ARGS(ns));
    return true;
}

/* Returns the first author of the step's changes whose text at `path` has this prefix, or MP_END. */
static struct mp find_author(const struct inspection *i, const char *path, const char *prefix)
{
    for (struct mp_iter it = mp_items(mp_get(i->step->planned, "authors")); mp_iter_next(&it);)
        if (str_starts(mp_str(mp_path(it.value, path)), prefix)) return it.value;
    return (struct mp){0};
}

/* Helm reverts nothing by itself, but its release history is wrong unless that is undone too. */
static bool by_helm(struct inspection *i)
{
    struct str release = mark_of(i, "annotations", "meta.helm.sh/release-name"),
               ns = mark_of(i, "annotations", "meta.helm.sh/release-namespace");
    if (!release.n || find_author(i, "caller.agent", "Helm/").type == MP_END) return false;
    for (const struct undo_step *s = i->steps->items; s < i->steps->items + i->steps->count; s++)
        if (s->action != UNDO_NONE && str_eq(undo_step_helm_release(s), release) &&
            str_is(ns, s->ns))
            return true;
    buf_printf(&i->warning,
               "Helm's release %.*s still records the undone values. Fix the chart or its values "
               "before the next upgrade, or run 'helm rollback %.*s -n %.*s' instead",
               STR_ARGS(release), STR_ARGS(release), STR_ARGS(ns));
    return true;
}

/* ---- Controllers */

static bool by_owner(struct inspection *i)
{
    struct mp owner = object_controller(i->step->now);
    if (owner.type == MP_END) return false;
    buf_printf(&i->warning,
               "%.*s %.*s controls it, and its controller may revert the undo. Undo the change of "
               "that %.*s instead",
               STR_ARGS(mp_str(mp_get(owner, "kind"))), STR_ARGS(mp_str(mp_get(owner, "name"))),
               STR_ARGS(mp_str(mp_get(owner, "kind"))));
    return true;
}

static bool by_autoscaler(struct inspection *i)
{
    buf_auto struct buf path = BUF_INIT;
    const struct undo_step *step = i->step;
    struct mp replicas = mp_path(step->wanted, "spec.replicas");
    /* An autoscaler leaves a workload with no replicas alone. */
    if (step->action != UNDO_CHANGE || !mp_i64(replicas, 0) ||
        values_same(mp_path(step->now, "spec.replicas"), replicas))
        return false;
    buf_printf(&path, "/apis/autoscaling/v1/namespaces/%s/horizontalpodautoscalers", step->ns);
    for (struct mp_iter it = mp_items(list_once(i, &path)); mp_iter_next(&it);) {
        struct mp target = mp_path(it.value, "spec.scaleTargetRef");
        if (!mp_is(mp_get(target, "kind"), step->type->kind) ||
            !mp_is(mp_get(target, "name"), step->name))
            continue;
        buf_printf(
            &i->warning,
            "HorizontalPodAutoscaler %.*s sets spec.replicas, and may revert the undo. Change "
            "its minReplicas or maxReplicas instead",
            STR_ARGS(mp_str(mp_path(it.value, "metadata.name"))));
        return true;
    }
    return false;
}

static bool by_account(struct inspection *i)
{
    struct mp author = find_author(i, "who", "system:serviceaccount:");
    if (author.type == MP_END || mp_bool(mp_get(i->step->planned, "followed"), false)) return false;
    buf_printf(
        &i->warning,
        "%.*s made the change. If that is a controller, it will revert the undo: change what "
        "it reads, or stop it first",
        STR_ARGS(mp_str(mp_get(author, "who"))));
    return true;
}

void undo_find_reverters(struct past_cli *p, struct undo_steps *s)
{
    /* The most direct writer comes first, because an object inherits the labels of the tool that deployed its owner. */
    static bool (*const checks[])(struct inspection *) = {by_owner, by_autoscaler, by_argo_cd,
                                                          by_flux,  by_helm,       by_account};
    struct inspection i = {.past = p, .steps = s};
    for (struct undo_step *step = s->items; step < s->items + s->count; step++) {
        if (step->action == UNDO_NONE || undo_step_helm_release(step).n) continue;
        i.step = step;
        i.metadata = mp_get(step->now.type == MP_END ? step->wanted : step->now, "metadata");
        buf_clear(&i.warning);
        for (size_t k = 0; k < COUNT_OF(checks) && !checks[k](&i); k++) continue;
        if (i.warning.len) step->warning = arena_text(s->memory, buf_str(&i.warning));
    }
    buf_free(&i.warning);
    map_free(&i.lists);
}
