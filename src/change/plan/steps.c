/* Turns a request into steps, by the rules of kubectl and Helm. */
#include "change/plan/planner.h"

#include "change/steps/restore_plan.h"
#include "kube/manifest/release_marks.h"
#include "kube/patch/three_way_patch.h"
#include "kube/selector/selector.h"
#include "proto/schema/kind_info.h"

static void steps_add(struct planner *p, struct plan_step step)
{
    struct plan_step *s = *p->steps_end = arena_new_of(p->memory, struct plan_step);
    *s = step;
    p->steps_end = &s->next;
    if (s->verb != PLAN_LOSE_ZONE) plan_map_put(p, &p->steps_by_key, s->key, s);
    istr ns = s->key.kind == kind_namespace ? istr_get(s->key.name) : s->key.ns;
    if (ns) map_put(&p->focus, ns, strlen(ns), (void *)ns);
}

struct plan_step *steps_find_effective(struct planner *p, struct object_key k)
{
    struct plan_step *s = plan_map_get(&p->steps_by_key, k);
    return s && s->has_effect ? s : NULL;
}

bool steps_change(struct planner *p, const char *kinds, istr ns)
{
    plan_each_step(s, p) {
        if (!s->has_effect || s->verb >= PLAN_DRAIN || s->key.kind->custom) continue;
        bool applies = !ns || (s->key.kind == kind_namespace ? str_is(s->key.name, ns)
                                                             : !s->key.ns || s->key.ns == ns);
        if (applies && kind_is_among(s->key.kind, kinds)) return true;
    }
    return false;
}

static bool steps_select(struct planner *p, struct mp object)
{
    struct selector *s = NULL;
    bool matches =
        !p->request->selector || (!selector_parse(str_of(p->request->selector), &s, NULL) &&
                                  selector_matches(s, mp_path(object, "metadata.labels")));
    selector_free(s);
    return matches;
}

static void steps_find_type(struct planner *p, struct plan_step *s)
{
    const struct api_type *served = plan_type_named(p, s->manifest);
    if (served) s->type = *served;
    for (size_t i = 0; !s->type.key && i < p->request->count; i++) {
        struct mp crd = p->request->writes[i].manifest;
        if (!mp_is(mp_get(crd, "kind"), kind_crd->kind) ||
            !mp_same(mp_path(crd, "spec.names.kind"), mp_get(s->manifest, "kind")))
            continue;
        mp_path_each(it, crd, "spec.versions") {
            struct api_type t = plan_type_of_crd(p->memory, mp_get(crd, "spec"), it.value);
            if (mp_is(mp_get(s->manifest, "apiVersion"), t.api_version)) s->type = t;
        }
    }
    s->has_new_type = !served;
    s->key.kind =
        kind_by_gvk(value_str(s->manifest, "apiVersion"), value_str(s->manifest, "kind"), NULL);
    if (!s->key.kind && s->type.key) s->key.kind = kind_borrow(str_of(s->type.key));
    struct str ns = value_str(s->manifest, "metadata.namespace");
    if (s->type.key ? s->type.namespaced : !s->key.kind || s->key.kind->namespaced)
        s->key.ns = ns.n ? istr_get(ns) : istr_of(p->request->ns);
}

/* Helm sorts by kind, much as a restore does, and runs its hooks before and after. */
static int steps_in_helm_order(const void *left, const void *right)
{
    const struct plan_step *sides[] = {left, right};
    int ranks[2];
    for (int i = 0; i < 2; i++) {
        struct str hook = release_helm_hook(sides[i]->manifest);
        ranks[i] = (sides[i]->type.key ? (int)restore_rank(&sides[i]->type) : 0) +
                   (!hook.n                  ? 0
                    : text_has(hook, "pre-") ? -100
                                             : 100);
    }
    return ranks[0] != ranks[1] ? ranks[0] - ranks[1] : sides[0]->write < sides[1]->write ? -1 : 1;
}

int steps_read(struct planner *p)
{
    const struct plan_request *r = p->request;
    struct plan_step *steps = arena_array(p->memory, struct plan_step, r->count + 1);
    struct selector *selector = NULL;
    size_t count = 0;
    int rc = r->selector ? selector_parse(str_of(r->selector), &selector, p->err) : 0;
    selector_free(selector);
    if (rc) return error_wrap(p->err, rc, "--selector");
    for (const struct plan_write *w = r->writes; w < r->writes + r->count; w++) {
        struct plan_step s = {w->verb, w, .manifest = w->manifest,
                              .key.name = value_str(w->manifest, "metadata.name")};
        struct str hook =
            r->release && w->verb == PLAN_APPLY ? release_helm_hook(w->manifest) : STR("");
        if ((hook.n && !text_has(hook, "-upgrade|-install")) ||
            (w->verb == PLAN_APPLY && !steps_select(p, w->manifest)))
            continue;
        if (!s.key.name.n || s.key.name.n > ACTOR_NAME_MAX || text_has(s.key.name, "/") ||
            text_has(value_str(w->manifest, "metadata.namespace"), "/"))
            return error_set(p->err, E_INVALID,
                             "%s:%zu: a manifest needs a metadata.name of at most %d characters, "
                             "and no '/' in it or in its namespace",
                             str_not_null(w->place.file),
                             yaml_place_line(&w->place, STR("metadata")), ACTOR_NAME_MAX);
        if (hook.n) s.verb = PLAN_RECREATE;
        steps_find_type(p, &s);
        steps[count++] = s;
    }
    if (r->release) qsort(steps, count, sizeof *steps, steps_in_helm_order);
    for (size_t i = 0; i < count; i++) steps_add(p, steps[i]);
    return count ? 0
                 : error_set(p->err, E_INVALID, "no manifest is left to plan%s",
                             r->selector ? ": check --selector" : "");
}

/* --- the steps that depend on the cluster --- */

bool steps_may_prune(struct planner *p, const struct api_type *t)
{
    const char *const *allowed = p->request->prune_allowlist;
    if (!p->request->prunes) return false;
    if (!allowed)
        return kind_builtin_by_key(str_of(t->key)) && t->created &&
               kind_key_has(t->key, KIND_PRUNED);
    mem_auto char *group = mem_printf("%s/", *t->group ? t->group : "core"),
                  *kind = mem_printf("/%s", t->kind);
    while (*allowed &&
           !(str_starts(str_of(*allowed), **allowed == '/' && !*t->group ? "/" : group) &&
             str_ends(str_of(*allowed), kind)))
        allowed++;
    return *allowed;
}

bool steps_release_owns(struct planner *p, struct mp object)
{
    struct release_owner owner = release_helm_owner(object);
    return str_is(owner.name, p->request->release) && str_is(owner.ns, p->request->ns);
}

/* Controllers copy Helm's annotations to the objects that they own, which are no part of the release. */
static bool steps_prune(struct planner *p, const struct object *o)
{
    struct mp body = object_root(o);
    if (o->deleted_s || plan_map_get(&p->steps_by_key, object_key_of(o))) return false;
    if (p->request->release)
        return steps_release_owns(p, body) && !mp_path(body, "metadata.ownerReferences").count &&
               !release_is_hook(body) &&
               !str_is(release_annotation(body, "helm.sh/resource-policy"), "keep");
    return release_annotation(body, LAST_APPLIED_ANNOTATION).n && steps_select(p, body) &&
           (!o->id->ns || map_get(&p->focus, o->id->ns, strlen(o->id->ns)));
}

static int steps_expand_zone(struct planner *p, const struct plan_step *zone)
{
    struct plan_step **first = p->steps_end;
    world_each(a, p->snapshot, kind_node, NULL)
        if (str_eq(mp_str(mp_get(object_labels(a->object), "topology.kubernetes.io/zone")),
                   zone->key.name))
            steps_add(p, (struct plan_step){PLAN_LOSE_NODE, zone->write, zone->type,
                                            .key = object_key_of(a->object)});
    return *first ? 0
                  : error_set(p->err, E_NOTFOUND,
                              "no node has the label topology.kubernetes.io/zone=%.*s",
                              STR_ARGS(zone->key.name));
}

int steps_expand(struct planner *p)
{
    bool is_installed = false;
    plan_each_step(s, p) {
        const struct object *o = world_find(p->snapshot, s->key);
        is_installed |= p->request->release && steps_release_owns(p, object_root(o));
        if (s->verb >= PLAN_DRAIN && !(snapshot_knows(p, (struct object_key){.kind = kind_node}) &&
                                       snapshot_knows(p, (struct object_key){.kind = kind_pod})))
            return error_set(
                p->err, E_DENIED,
                "a plan for nodes needs the permission to list nodes, and pods in all namespaces");
        if (s->verb == PLAN_LOSE_ZONE && steps_expand_zone(p, s)) return E_NOTFOUND;
        if (!o && s->key.kind && s->verb >= PLAN_DELETE && s->verb != PLAN_LOSE_ZONE &&
            snapshot_knows(p, s->key))
            return error_set(p->err, E_NOTFOUND, "%s does not exist: check its name and namespace",
                             plan_title(p, s->key));
    }
    /* Namespaces come last, because their steps add to the focus, which limits the pruning. */
    for (int are_namespaces = 0; are_namespaces < 2; are_namespaces++)
        world_each_kind(kind, p->snapshot) {
            const struct api_type *t = plan_type(p, kind->key);
            if (!t || (kind == kind_namespace) != are_namespaces ||
                !(p->request->release || steps_may_prune(p, t)))
                continue;
            world_each(a, p->snapshot, kind, NULL) {
                if (!steps_prune(p, a->object)) continue;
                steps_add(p, (struct plan_step){PLAN_DELETE, .type = *t,
                                                .key = object_key_of(a->object)});
                is_installed = true;
            }
        }
    if (!p->request->release) return 0;
    if (!is_installed)
        plan_note(p, "limits", "the namespace %s has no release %s, so this is its installation",
                  p->request->ns, p->request->release);
    for (struct plan_step **s = &p->steps; *s;)
        if ((*s)->verb == PLAN_RECREATE &&
            !text_has(release_helm_hook((*s)->manifest), is_installed ? "-upgrade" : "-install"))
            *s = (*s)->next;
        else
            s = &(*s)->next;
    p->is_upgrade = is_installed;
    return 0;
}
