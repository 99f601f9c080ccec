/* Rights that a change of a role or a binding has taken away. Refused reads are not recorded unless --audit says so:
 * then the change is all there is to see. */
#include "api/auth/roles/rbac.h"
#include "history/diagnosis/troubles/trouble.h"

enum { CHANGES_MAX = 32, HOLDERS_MAX = 16, BINDINGS_MAX = 32, ACCESSES_MAX = 256 };
#define ACCOUNT_PREFIX "system:serviceaccount:"

/* An entry of a binding's subjects. */
struct holder {
    struct str kind, ns, name;
};

static struct holder holder_of(struct mp subject, struct str binding_ns)
{
    struct holder h = {mp_str(mp_get(subject, "kind")), mp_str(mp_get(subject, "namespace")),
                       mp_str(mp_get(subject, "name"))};
    if (!h.ns.n) h.ns = binding_ns;
    return h;
}

static bool is_account(const struct holder *h)
{
    return str_is(h->kind, "ServiceAccount");
}

static struct str user_of(struct scene *s, const struct holder *h)
{
    return is_account(h) ? str_of(scene_printf(s, ACCOUNT_PREFIX "%.*s:%.*s", STR_ARGS(h->ns),
                                               STR_ARGS(h->name)))
                         : h->name;
}

static struct history *role_of(struct scene *s, const struct object *binding)
{
    bool of_cluster = mp_is(object_field(binding, "roleRef.kind"), "ClusterRole");
    return scene_history(s, of_cluster ? kind_clusterrole : kind_role, istr_str(binding->id->ns),
                         mp_str(object_field(binding, "roleRef.name")));
}

/* --- what a holder may do --- */

static bool binds(struct scene *s, const struct object *binding, const struct holder *h)
{
    for (struct mp_iter it = mp_items(object_field(binding, "subjects")); mp_iter_next(&it);) {
        struct holder own = holder_of(it.value, istr_str(binding->id->ns));
        bool group = str_is(own.kind, "Group");
        if (group &&
            (str_is(own.name, "system:authenticated") ||
             (is_account(h) && str_starts(own.name, "system:serviceaccounts") &&
              (str_is(own.name, "system:serviceaccounts") || text_names(own.name, h->ns)))))
            return true;
        if (group == str_is(h->kind, "Group") && text_names(user_of(s, h), own.name) &&
            str_eq(user_of(s, &own), user_of(s, h)))
            return true;
    }
    return false;
}

/* The rules that a holder has in a namespace, or with an empty one in the whole cluster. */
struct held_rules {
    struct mp lists[BINDINGS_MAX];
    unsigned count, looked_at;
    struct buf lost;
};

static void add_held(struct scene *s, const struct kind *kind, struct str ns,
                     const struct holder *h, uint64_t revision, struct held_rules *out)
{
    scene_each(b, s, kind, ns)
    {
        if (!b->events.count && b->present && !binds(s, b->present, h)) continue;
        const struct object *binding = history_at(s, b, revision);
        if (binding && out->count < BINDINGS_MAX && binds(s, binding, h))
            out->lists[out->count++] = history_field(s, role_of(s, binding), revision, "rules");
    }
}

static bool is_still_held(void *ctx, const struct rbac_access *a)
{
    struct held_rules *held = ctx;
    for (unsigned i = 0; i < held->count; i++)
        for (struct mp_iter it = mp_items(held->lists[i]); mp_iter_next(&it);) {
            struct rbac_rule rule;
            rbac_rule_read(it.value, &rule);
            bool allows = rbac_rule_allows(&rule, a);
            rbac_rule_free(&rule);
            if (allows) return ++held->looked_at < ACCESSES_MAX;
        }
    struct str what = a->path.p ? a->path : a->resource;
    buf_printf(&held->lost, "%.*s %.*s", STR_ARGS(a->verb), STR_ARGS(what));
    if (a->subresource.n) buf_printf(&held->lost, "/%.*s", STR_ARGS(a->subresource));
    return false;
}

/* One thing that these rules allow, and the holder may not do at this revision: "list pods". NULL: there is none. */
static const char *lost_right(struct scene *s, struct mp rules, struct str ns,
                              const struct holder *h, uint64_t revision)
{
    struct held_rules held = {0};
    add_held(s, kind_clusterbinding, (struct str){0}, h, revision, &held);
    if (ns.n) add_held(s, kind_binding, ns, h, revision, &held);
    for (struct mp_iter it = mp_items(rules); !held.lost.len && mp_iter_next(&it);) {
        struct rbac_rule rule;
        rbac_rule_read(it.value, &rule);
        rbac_rule_each(&rule, is_still_held, &held);
        rbac_rule_free(&rule);
    }
    const char *lost = held.lost.len ? arena_text(s->arena, buf_str(&held.lost)) : NULL;
    buf_free(&held.lost);
    return lost;
}

/* --- what a change has taken --- */

static const struct warning *refusal_of(struct scene *s, struct str user, uint64_t after)
{
    const struct warning *w = s->refusals;
    while (w && (w->event->revision < after ||
                 !str_eq(mp_str(doc_path(w->event->event.body, "involvedObject.name")), user)))
        w = w->next;
    return w;
}

static bool was_in_use(struct scene *s, const struct holder *h, struct trouble *t)
{
    struct sample samples[SAMPLES_MAX];
    size_t count = is_account(h) ? scene_samples(s, h->ns, t->from.revision, samples) : 0;
    for (size_t i = 0; i < count; i++)
        if (str_eq(pod_account(samples[i].pod), h->name))
            trouble_add_affected(t, samples[i].workload);
    return t->affected_count || refusal_of(s, user_of(s, h), t->from.revision);
}

static void look_at_holder(struct troubles *all, struct object_change *c,
                           const struct object *binding, const struct holder *h)
{
    struct scene *s = all->scene;
    struct str ns = istr_str(binding->id->ns);
    struct history *role = role_of(s, binding);
    struct mp rules = history_field(s, role, c->event->revision - 1, "rules");
    const char *lost = lost_right(s, rules, ns, h, c->event->revision);
    if (!lost) return;
    struct trouble t = {.reason = TROUBLE_RIGHTS,
                        .from = instant_of(c->event),
                        .made_by = c,
                        .source = role,
                        .message = str_of(scene_printf(s, "it may no longer %s", lost))};
    t.subject = is_account(h) ? scene_history(s, kind_serviceaccount, h->ns, h->name)
                              : scene_history(s, binding->id->kind, ns, object_name(binding));
    t.text = is_account(h) ? "has lost rights"
                           : scene_printf(s, "no longer gives %.*s %.*s the same rights",
                                          STR_ARGS(h->kind), STR_ARGS(h->name));
    t.minor = !was_in_use(s, h, &t);
    t.doubtful = t.minor && !(is_account(h) && history_at(s, t.subject, t.from.revision));
    const struct warning *refusal = refusal_of(s, h->name, t.from.revision);
    if (s->ns.n &&
        !t.subject->ns
             .n) /* a user of the whole cluster may have nothing to do with this namespace */
        t.minor = !refusal || !text_names(refusal->message, s->ns);
    for (size_t i = 0, tried = 0; i < s->deed_count && tried < CHANGES_MAX; i++) {
        const struct past_event *e = s->deeds[i].event;
        if (e->revision <= t.from.revision || !rbac_holds(e->event.kind)) continue;
        tried++;
        if (!lost_right(s, rules, ns, h, e->revision)) t.to = instant_of(e);
    }
    troubles_add(all, &t);
}

static void look_at_binding(struct troubles *all, struct object_change *c,
                            const struct object *binding)
{
    struct scene *s = all->scene;
    struct mp_iter it = mp_items(object_field(binding, "subjects"));
    for (int n = 0; n < HOLDERS_MAX && mp_iter_next(&it); n++) {
        struct holder h = holder_of(it.value, istr_str(binding->id->ns));
        if (!s->ns.n || binding->id->ns || !is_account(&h) || str_eq(h.ns, s->ns))
            look_at_holder(all, c, binding, &h);
    }
}

static void look_at_role(struct troubles *all, struct object_change *c, const struct kind *bindings,
                         struct str ns)
{
    struct scene *s = all->scene;
    unsigned count = 0;
    scene_each(b, s, bindings, ns)
    {
        if (!str_eq(mp_str(doc_path(history_some_body(s, b), "roleRef.name")), c->of->name))
            continue;
        const struct object *binding = history_at(s, b, c->event->revision);
        if (binding && role_of(s, binding) == c->of && count++ < BINDINGS_MAX)
            look_at_binding(all, c, binding);
    }
}

/* Programs do not try what they may not, so a refused account is a trouble even if no right was taken. */
static void add_refusal(struct troubles *all, const struct warning *w)
{
    struct scene *s = all->scene;
    struct str user = mp_str(doc_path(w->event->event.body, "involvedObject.name")), ns;
    if (!str_starts(user, ACCOUNT_PREFIX)) return;
    struct str name = {user.p + strlen(ACCOUNT_PREFIX), user.n - strlen(ACCOUNT_PREFIX)};
    if (!str_split(&name, ':', &ns) || !ns.n || !name.n || (s->ns.n && !str_eq(ns, s->ns))) return;
    struct trouble t = {.reason = TROUBLE_RIGHTS,
                        .text = "was refused",
                        .message = w->message,
                        .subject = scene_history(s, kind_serviceaccount, ns, name),
                        .source =
                            scene_history(s, kind_event, w->event->event.ns, w->event->event.name),
                        .from = instant_of(w->event),
                        .to = instant_of(w->event)};
    was_in_use(s, &(struct holder){STR("ServiceAccount"), ns, name}, &t);
    troubles_add(all, &t);
}

void find_lost_rights(struct troubles *all)
{
    enum { REFUSALS_MAX = 256 };
    struct scene *s = all->scene;
    unsigned count = 0;
    for (size_t i = 0; i < s->deed_count && count < CHANGES_MAX; i++) {
        struct history *h = s->deeds[i].of;
        if (!rbac_holds(h->kind) || s->deeds[i].event->event.type == EVENT_CREATED) continue;
        struct object_change *c = history_change(s, h, s->deeds[i].event->revision);
        if (!c || !c->before || !change_touches(s, c, "rules subjects (deleted)")) continue;
        count++;
        if (h->kind == kind_binding || h->kind == kind_clusterbinding) {
            look_at_binding(all, c, c->before);
            continue;
        }
        look_at_role(all, c, kind_binding, h->ns.n ? h->ns : s->ns);
        if (!h->ns.n) look_at_role(all, c, kind_clusterbinding, h->ns);
    }
    size_t left = 0;
    for (const struct warning *w = s->refusals; w; w = w->next) left++;
    for (const struct warning *w = s->refusals; w; w = w->next)
        if (left-- <= REFUSALS_MAX) add_refusal(all, w);
}
