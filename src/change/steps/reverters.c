#include "change/steps/reverters.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/printable.h"
#include "history/versions/members.h"
#include "kube/manifest/release_marks.h"
#include "kube/recreate/recreate.h"

static const struct api_type applications = {.key = "applications.argoproj.io",
                                             .group = "argoproj.io",
                                             .api_version = "argoproj.io/v1alpha1",
                                             .resource = "applications"};
static const struct api_type autoscalers = {.key = "horizontalpodautoscalers.autoscaling",
                                            .group = "autoscaling",
                                            .api_version = "autoscaling/v1",
                                            .resource = "horizontalpodautoscalers",
                                            .namespaced = true};

struct inspection {
    undo_list_fn *list;
    void *ctx;
    struct undo_steps *steps;
    struct map lists; /* Maps the arguments of each call of `list` to its items, as a struct mp. */
    const struct undo_step *step;
    struct mp object; /* The step's object. */
    struct buf warning;
    int rc;
    struct error *err;
};

static struct mp list_once(struct inspection *i, const struct api_type *t, const char *ns,
                           struct str name)
{
    record_list_auto struct record_list found = {0};
    mem_auto char *key = mem_printf("%s/%s/%.*s", t->key, ns, STR_ARGS(name));
    struct arena *memory = i->steps->memory;
    struct mp *items = map_get(&i->lists, key, strlen(key));
    if (items) return *items;
    if (!i->rc) i->rc = i->list(i->ctx, t, ns, name, &found, i->err);
    struct str list = record_list_end(&found).raw;
    items = arena_new_of(memory, struct mp);
    *items = mp_read(arena_text(memory, list), list.n);
    map_put(&i->lists, arena_text(memory, str_of(key)), strlen(key), items);
    return *items;
}

/* ---- Deployment tools */

/* Ends the warning with a command that takes a name, unless the program would read that name as an option. */
static void suggest(struct inspection *i, const char *lead_in, struct str name, const char *command)
{
    if (!str_starts(name, "-")) buf_printf(&i->warning, ", or %s: %s", lead_in, command);
}

static bool by_argo_cd(struct inspection *i)
{
    struct release_owner owner = release_argo_owner(i->object);
    if (!owner.name.n) return false;
    struct mp app = mp_at(list_once(i, &applications, "", owner.name), 0);
    if (app.type == MP_END && !release_has_argo_mark(i->object)) return false;
    mem_auto char *name =
        mem_printf("%.*s%s%.*s", STR_ARGS(owner.ns), owner.ns.n ? "/" : "", STR_ARGS(owner.name));
    struct mp automated = mp_path(app, "spec.syncPolicy.automated");
    struct str repository = mp_str(mp_path(app, "spec.source.repoURL")),
               commit = mp_str(mp_path(app, "status.sync.revision"));
    bool heals = mp_bool(mp_get(automated, "selfHeal"), false) &&
                 mp_bool(mp_get(automated, "enabled"), true);
    buf_printf(&i->warning,
               "Argo CD (application %s) will revert the undo %s, unless Git has the same "
               "values. Revert the commit in Git",
               name,
               heals                ? "within seconds, because self-heal is on"
               : app.type == MP_END ? "at its next sync, or within seconds if self-heal is on"
                                    : "at its next sync");
    /* A repository's URL can contain a password. */
    if (repository.n &&
        (str_starts(repository, "git@") || !memchr(repository.p, '@', repository.n)))
        buf_printf(&i->warning, " (%.*s%s%.*s)", STR_ARGS(repository), commit.n ? ", now at " : "",
                   (int)(commit.n < 12 ? commit.n : 12), str_not_null(commit.p));
    mem_auto char *command = printable_command("argocd app set %s --sync-policy none", name);
    if (heals || app.type == MP_END) suggest(i, "first run", str_of(name), command);
    return true;
}

static bool by_flux(struct inspection *i)
{
    struct release_owner owner = release_helm_release_owner(i->object);
    bool is_chart = owner.name.n;
    if (!is_chart) owner = release_kustomization_owner(i->object);
    if (!owner.name.n || release_is_ignored_by_flux(i->object)) return false;
    mem_auto char *command = printable_command("flux suspend %s %.*s -n %.*s",
                                               is_chart ? "helmrelease" : "kustomization",
                                               STR_ARGS(owner.name), STR_ARGS(owner.ns));
    buf_printf(&i->warning,
               "Flux will revert the undo at its next %s, unless Git has the same values. Revert "
               "the commit in Git",
               is_chart ? "upgrade or drift correction" : "reconciliation");
    suggest(i, "first run", owner.name, command);
    return true;
}

/* Returns the first author of the step's changes whose text at `path` has this prefix, or MP_END. */
static struct mp find_author(const struct inspection *i, const char *path, const char *prefix)
{
    mp_each(it, mp_get(i->step->planned, "authors"))
        if (str_starts(mp_str(mp_path(it.value, path)), prefix)) return it.value;
    return (struct mp){0};
}

/* Helm reverts nothing by itself, but its release history is wrong unless that is undone too. */
static bool by_helm(struct inspection *i)
{
    struct release_owner release = release_helm_owner(i->object);
    if (!release.name.n || find_author(i, "caller.agent", "Helm/").type == MP_END) return false;
    for (const struct undo_step *s = i->steps->items; s < i->steps->items + i->steps->count; s++)
        if (s->action != UNDO_NONE && str_eq(undo_step_helm_release(s), release.name) &&
            str_is(release.ns, s->ns))
            return true;
    buf_printf(&i->warning,
               "Helm's release %.*s still records the undone values. Fix the chart or its values "
               "before the next upgrade",
               STR_ARGS(release.name));
    mem_auto char *command = printable_command("helm rollback %.*s -n %.*s", STR_ARGS(release.name),
                                               STR_ARGS(release.ns));
    suggest(i, "instead run", release.name, command);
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
    const struct undo_step *step = i->step;
    struct mp replicas = mp_path(step->wanted, "spec.replicas");
    /* An autoscaler leaves a workload with no replicas alone. */
    if (step->action != UNDO_CHANGE || !mp_i64(replicas, 0) ||
        values_same(mp_path(step->now, "spec.replicas"), replicas))
        return false;
    mp_each(it, list_once(i, &autoscalers, step->ns, STR(""))) {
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

/* The plan of an older master lacks the node that a pod's user chose. */
static bool by_scheduler(struct inspection *i)
{
    const struct undo_step *step = i->step;
    if (step->action != UNDO_CREATE || !undo_step_is_of(step, "pods") ||
        mp_path(step->wanted, "spec.nodeName").type != MP_END ||
        !recreate_keeps_node(mp_get(step->planned, "managedFields")))
        return false;
    buf_puts(&i->warning,
             "the pod may move to another node, because the server is too old to report its "
             "spec.nodeName. To keep the node, use 'kubectl past restore' instead");
    return true;
}

int undo_find_reverters(struct undo_steps *s, undo_list_fn *list, void *ctx, struct error *err)
{
    /* The most direct writer comes first, because an object inherits the labels of the tool that deployed its owner. */
    static bool (*const checks[])(struct inspection *) = {
        by_scheduler, by_owner, by_autoscaler, by_argo_cd, by_flux, by_helm, by_account};
    struct inspection i = {.list = list, .ctx = ctx, .steps = s, .err = err};
    for (struct undo_step *step = s->items; step < s->items + s->count; step++) {
        if (step->action == UNDO_NONE || undo_step_helm_release(step).n) continue;
        i.step = step;
        i.object = step->now.type == MP_END ? step->wanted : step->now;
        buf_clear(&i.warning);
        for (size_t k = 0; k < COUNT_OF(checks) && !checks[k](&i); k++) continue;
        if (i.warning.len) step->warning = arena_text(s->memory, buf_str(&i.warning));
    }
    buf_free(&i.warning);
    map_free(&i.lists);
    return i.rc;
}
