/* Checks that the ServiceAccounts of workloads, and the users whose requests are denied, keep their permissions. */
#include "api/auth/roles/rbac.h"
#include "base/digest.h"
#include "history/diagnosis/symptoms/finders.h"
#include "proto/object/named.h"

#include <inttypes.h>

/* Whoever loses access tries a few times before they give up, and denials are over once they pause for QUIET_MS. */
enum { ACCESSES_MAX = 1024, USERS_MAX = 64, ATTEMPTS_MAX = 2, QUIET_MS = 6 * MINUTE_MS };

static void release_table(void *table)
{
    rbac_free(table);
}

/* Returns the roles and bindings of the loaded namespaces at a revision. */
static const struct rbac *table_at(struct symptoms *all, uint64_t revision)
{
    struct window *w = all->window;
    const struct kind *const kinds[] = {kind_role, kind_clusterrole, kind_binding,
                                        kind_clusterbinding};
    char *key = window_printf(w, "/%" PRIu64 "/%zu", revision, w->loaded.count);
    struct rbac *table = map_get(&all->role_tables, key, strlen(key));
    if (table) return table;
    table = rbac_new();
    map_put(&all->role_tables, key, strlen(key), table);
    arena_on_free(w->arena, table, release_table);
    for (size_t i = 0; i < sizeof kinds / sizeof(struct kind *); i++)
        window_each(t, w, kinds[i], ALL_NAMESPACES) {
            const struct object *o = timeline_at(w, t, revision);
            if (o) rbac_put(table, (struct object *)o);
        }
    return table;
}

struct loss_search {
    struct window *window;
    const struct rbac *later;
    struct rbac_user user;
    struct str ns;
    uint64_t since;
    unsigned count;
    bool is_exhaustive; /* A loss at the end of a large role must not be overlooked. */
    int64_t attempts, last_attempt_ms; /* The denied requests for the permission that was lost. */
    struct symptom *out;
};

static struct str denied_user(const struct warning *w)
{
    return mp_str(doc_path(w->event->event.body, "involvedObject.name"));
}

/* A lost permission is minor, because nobody may need it, unless a request for it has been denied since. */
static bool see_access(void *ctx, const struct rbac_access *granted)
{
    struct loss_search *s = ctx;
    struct rbac_access a = *granted;
    if (!a.path.p) a.ns = s->ns;
    if (rbac_allows(s->later, &s->user, &a, NULL))
        return ++s->count < ACCESSES_MAX || s->is_exhaustive;
    struct str what = a.path.p ? a.path : a.resource;
    const char *text =
        window_printf(s->window, "it may no longer %.*s %.*s%s%.*s", STR_ARGS(a.verb),
                      STR_ARGS(what), a.subresource.n ? "/" : "", STR_ARGS(a.subresource));
    for (const struct warning *w = s->window->denials; w; w = w->next)
        if (w->event->revision > s->since && str_eq(denied_user(w), s->user.name) &&
            (text_names(w->message, a.verb) || str_is(a.verb, "*")) &&
            (text_names(w->message, what) || str_is(what, "*"))) {
            int64_t count = mp_i64(doc_path(w->event->event.body, "count"), 1);
            s->attempts = count > s->attempts && count < INT32_MAX ? count : s->attempts + 1;
            s->last_attempt_ms = w->event->time_ms;
            s->out->minor = false;
        }
    if (!s->out->message.n || !s->out->minor) s->out->message = str_of(text);
    return s->out->minor && ++s->count < ACCESSES_MAX;
}

static bool see_rule(void *ctx, const struct rbac_rule *rule)
{
    return rbac_rule_each(rule, see_access, ctx);
}

static struct str account_user(struct window *w, const struct timeline *t)
{
    return str_of(window_printf(w, ACCOUNT_PREFIX "%.*s:%.*s", STR_ARGS(t->ns), STR_ARGS(t->name)));
}

/* `t` is as for check_permissions. The result is valid as long as the window. */
static struct rbac_user user_of(struct window *w, const struct timeline *t)
{
    buf_auto struct buf name = BUF_INIT, groups = BUF_INIT;
    struct rbac_user user = {.name = t->name};
    if (t->kind == kind_serviceaccount)
        user.name =
            str_of(arena_text(w->arena, rbac_account_user(t->ns, t->name, &name, &groups).name));
    else
        record_write(&groups, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, "system:authenticated")));
    user.groups = mp_whole(arena_text(w->arena, buf_str(&groups)), groups.len);
    return user;
}

struct rule_search {
    struct str group, resource;
    bool is_found;
};

static bool list_has(struct mp list, struct str text)
{
    mp_each(it, list)
        if (str_eq(mp_str(it.value), text)) return true;
    return false;
}

static bool see_named_resource(void *search, const struct rbac_rule *rule)
{
    struct rule_search *s = search;
    struct mp resources = mp_get(rule->doc, "resources");
    bool covers = list_has(resources, s->resource) || list_has(resources, STR("*"));
    s->is_found = !s->resource.n || (covers && list_has(mp_get(rule->doc, "apiGroups"), s->group));
    return !s->is_found;
}

bool account_has_rule_for(struct symptoms *all, const struct timeline *account, struct str group,
                          struct str resource)
{
    struct window *w = all->window;
    struct rbac_user user = user_of(w, account);
    struct rule_search s = {group, resource, .is_found = false};
    if (!resource.n) user.groups = (struct mp){0};
    rbac_each_rule(table_at(all, w->end.revision), &user, account->ns, see_named_resource, &s);
    return s.is_found;
}

bool account_keeps_permissions(struct symptoms *all, const struct timeline *account,
                               uint64_t before, uint64_t after)
{
    struct symptom lost = {0};
    struct loss_search s = {all->window, table_at(all, after),  user_of(all->window, account),
                            account->ns, .is_exhaustive = true, .out = &lost};
    rbac_each_rule(table_at(all, before), &s.user, s.ns, see_rule, &s);
    s.ns = ALL_NAMESPACES;
    rbac_each_rule(table_at(all, before), &s.user, s.ns, see_rule, &s);
    return !lost.message.n;
}

static void add_account_workloads(struct window *w, const struct timeline *account,
                                  uint64_t revision, struct timelines *out)
{
    struct mp pod;
    window_each_workload(t, pod, w, account->ns, revision)
        if (str_eq(pod_account(pod), account->name)) timelines_add(out, t);
}

/* Returns the revision by which the controller had applied the change to the aggregated ClusterRoles. */
static uint64_t after_aggregation(struct window *w, uint64_t revision)
{
    const struct past_event *change = NULL;
    uint64_t next = UINT64_MAX, last = revision;
    for (const struct user_change *u = w->changes; u->event && u->event->revision >= revision;
         u++) {
        if (u->event->revision > revision && rbac_holds(u->of->kind)) next = u->event->revision;
        if (u->event->revision == revision && u->of->kind == kind_clusterrole) change = u->event;
    }
    if (!change) return revision;
    window_each(t, w, kind_clusterrole, ALL_NAMESPACES)
        timeline_each_event(e, t)
            if (e->revision > last && e->revision < next &&
                e->time_ms - change->time_ms < MINUTE_MS)
                last = e->revision;
    return last;
}

/* `t` is a ServiceAccount. A user is no object, so an empty cluster-scoped timeline with that name stands for one. */
static bool check_permissions(struct symptoms *all, struct timeline *t, uint64_t before,
                              uint64_t after, struct symptom *out)
{
    struct window *w = all->window;
    struct loss_search s = {w, table_at(all, after_aggregation(w, after)), .since = before,
                            .out = out};
    const struct user_change *u = w->changes;
    while (u->event && u->event->revision > before + 1) u++;
    bool is_account = t->kind == kind_serviceaccount;
    s.user = user_of(w, t);
    s.ns = u->of && u->of->ns.n ? u->of->ns : t->ns;
    out->minor = true;
    out->message = (struct str){0};
    rbac_each_rule(table_at(all, before), &s.user, s.ns, see_rule, &s);
    if (!out->message.n || !u->of || (!is_account && out->minor)) return false;
    if (is_account) add_account_workloads(w, t, before, &out->affected);
    /* Denying requests is the purpose of a revocation, unless a workload or a persistent client needs them. */
    out->minor |= !out->affected.count &&
                  (s.attempts <= ATTEMPTS_MAX || w->end.ms - s.last_attempt_ms > QUIET_MS);
    out->reason = SYMPTOM_PERMISSIONS;
    out->type = s.user.name;
    out->source = u->of;
    out->subject = is_account ? t : u->of;
    out->text = is_account ? "has lost permissions"
                           : window_printf(w, "no longer gives %.*s the same permissions",
                                           STR_ARGS(t->name));
    out->evidence = "the permission existed until this change";
    return true;
}

/* A working program rarely sends forbidden requests, so a denial is a symptom even if the ServiceAccount lost no
 * permission. */
static void add_denials(struct symptoms *all, struct timeline *account)
{
    struct window *w = all->window;
    struct symptom s = {SYMPTOM_PERMISSIONS, account, .text = "was denied a request"};
    s.type = account_user(w, account);
    for (const struct warning *d = w->denials; d; d = d->next) {
        if (!str_eq(denied_user(d), s.type)) continue;
        s.minor = !s.source && mp_i64(doc_path(d->event->event.body, "count"), 1) == 1;
        if (!s.source) s.from = instant_of(d->event);
        bool is_over = w->end.ms - d->event->time_ms > QUIET_MS;
        s.to = is_over ? instant_of(d->event) : (struct instant){0};
        s.source = window_timeline(w, kind_event, STR("kube-system"), d->event->event.name);
        s.message = d->message;
    }
    add_account_workloads(w, account, w->end.revision, &s.affected);
    if (s.source) symptoms_add(all, &s);
}

void find_lost_permissions(struct symptoms *all, struct str ns)
{
    const char *kinds = reason_rows[SYMPTOM_PERMISSIONS].kinds;
    struct window *w = all->window;
    struct timelines users = {0};
    unsigned count = 0;
    if (!ns.n) return;
    for (const struct warning *d = w->denials; d; d = d->next) {
        struct str user = denied_user(d);
        if (!str_starts(user, ACCOUNT_PREFIX) && text_names(d->message, ns))
            timelines_add(&users, window_timeline(w, kind_clusterbinding, ALL_NAMESPACES, user));
    }
    for (unsigned i = 0; i < users.count; i++)
        check_changes(all, users.items[i], kinds, check_permissions);
    window_each(t, w, kind_serviceaccount, ns) {
        size_t known = all->count;
        if (count++ < USERS_MAX) check_changes(all, t, kinds, check_permissions);
        while (known < all->count && all->items[known]->minor && all->items[known]->affected.count)
            known++;
        if (known == all->count && w->denials) add_denials(all, t);
    }
}

/* Returns the ServiceAccount whose token the workload's pods get, or NULL. */
static struct timeline *token_account(struct window *w, struct timeline *t, uint64_t revision)
{
    struct mp pod = timeline_template(w, t, revision);
    struct timeline *account = window_timeline(w, kind_serviceaccount, t->ns, pod_account(pod));
    bool by_default =
        mp_bool(timeline_field(w, account, revision, "automountServiceAccountToken"), true);
    bool has_token = mp_bool(mp_path(pod, "spec.automountServiceAccountToken"), by_default) ||
                     mp_has_member(mp_path(pod, "spec.volumes"), "serviceAccountToken", NULL);
    return pod.type == MP_MAP && has_token ? account : NULL;
}

enum { LOSSES_NAMED = 6 };
struct loss_list {
    struct symptoms *all;
    const struct rbac *later;
    struct rbac_user user;
    struct str ns;
    struct map seen;
    struct buf text;
    uint32_t checksum; /* It covers the losses that the text only counts, in any order. */
};

/* Nobody can use a permission for a resource that the cluster does not serve. The exceptions are these verbs, which
 * Kubernetes checks for names such as "users" and "signers". */
static bool access_is_usable(const struct symptoms *all, const struct rbac_access *a)
{
    return a->path.p || str_is_one_of(a->verb, "impersonate|approve|sign|attest") ||
           all->serves(all->ctx, a->group, a->resource);
}

static bool list_access(void *list, const struct rbac_access *granted)
{
    struct loss_list *l = list;
    struct rbac_access a = *granted;
    if (!a.path.p) a.ns = l->ns;
    if (rbac_allows(l->later, &l->user, &a, NULL) || !access_is_usable(l->all, &a)) return true;
    const char *text = window_printf(l->all->window, "%.*s %.*s%s%.*s", STR_ARGS(a.verb),
                                     STR_ARGS(a.path.p ? a.path : a.resource),
                                     a.subresource.n ? "/" : "", STR_ARGS(a.subresource));
    if (map_put(&l->seen, text, strlen(text), l)) return true;
    if (l->seen.count <= LOSSES_NAMED)
        buf_printf(&l->text, "%s%s", l->text.len ? ", " : "it may no longer ", text);
    else
        l->checksum += crc32c(0, text, strlen(text));
    return l->seen.count < ACCESSES_MAX;
}

static bool list_rule(void *list, const struct rbac_rule *rule)
{
    return rbac_rule_each(rule, list_access, list);
}

/* Returns whether a container's image, command or arguments differ, so that it may need other permissions. */
static bool program_differs(struct mp before, struct mp after)
{
    pod_each_container(it, mp_get(before, "spec")) {
        struct mp now = named_container(mp_get(after, "spec"), value_str(it.value, "name"));
        for (struct str rest = STR("image|command|args"), key; str_split(&rest, '|', &key);)
            if (!mp_same(mp_get_str(it.value, key), mp_get_str(now, key))) return true;
    }
    return false;
}

void compare_permissions(struct symptoms *all, struct timeline *workload, struct str ns)
{
    struct window *w = all->window;
    struct timeline *old = token_account(w, workload, PAIR_BEFORE),
                    *new = token_account(w, workload, PAIR_AFTER);
    if (!old) return;
    /* A pod that gives up its token is taken not to miss what every ServiceAccount may do. */
    if (!new) new = window_timeline(w, kind_serviceaccount, workload->ns, STR("*"));
    const struct rbac_user user = user_of(w, old);
    struct loss_list l = {all, table_at(all, PAIR_AFTER), user_of(w, new), .ns = ns};
    rbac_each_rule(table_at(all, PAIR_BEFORE), &user, ns, list_rule, &l);
    if (l.seen.count > LOSSES_NAMED)
        buf_printf(&l.text, " and %zu more", l.seen.count - LOSSES_NAMED);
    if (l.text.len && !str_eq(ns, workload->ns))
        buf_printf(&l.text, " in %.*s", STR_ARGS(ns.n ? ns : STR("all namespaces")));
    bool is_replaced = l.text.len && program_differs(timeline_template(w, workload, PAIR_BEFORE),
                                                     timeline_template(w, workload, PAIR_AFTER));
    if (l.text.len)
        symptoms_add(
            all,
            &(struct symptom){
                SYMPTOM_PERMISSIONS, workload,
                .text = is_replaced
                            ? "runs another program, and loses permissions that it had through"
                            : "loses permissions that it had through",
                .named = old, .message = str_of(arena_text(w->arena, buf_str(&l.text))),
                .minor = is_replaced,
                .type = str_of(l.checksum ? window_printf(w, "%08" PRIx32, l.checksum) : NULL)});
    map_free(&l.seen);
    buf_free(&l.text);
}
