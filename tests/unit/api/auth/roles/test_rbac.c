/* The table of roles and bindings against a naive evaluator, which looks at every binding and every
 * rule, on random tables that change. */
#include "api/auth/roles/rbac.h"

#include "base/mem.h"
#include "base/work.h"

#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <time.h>

#include <cmocka.h>

enum { LISTED = 3, RULES = 3, OBJECTS = 24 };

/* Texts end at the first NULL. */
struct naive_rule {
    const char *verbs[LISTED], *groups[LISTED], *resources[LISTED], *names[LISTED], *paths[LISTED];
};
struct naive_role {
    bool exists;
    const char *ns, *name; /* ns NULL: a ClusterRole */
    unsigned count;
    struct naive_rule rules[RULES];
};
struct naive_binding {
    bool exists;
    const char *ns, *name, *role;
    bool of_role; /* a Role of its namespace */
    const char *subject_kind, *subject_ns, *subject;
};
static struct naive_role roles[OBJECTS];
static struct naive_binding bindings[OBJECTS];

static uint64_t seed;
static unsigned pick(unsigned n)
{
    seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)(seed >> 33) % n;
}
#define PICK(list) (list)[pick(sizeof(list) / sizeof *(list))]

static const char *const verbs[] = {"get", "list", "create", "*"};
static const char *const groups[] = {"", "apps", "*"};
static const char *const resources[] = {"pods", "pods/log", "*/log", "scale", "*", "pods/a/b"};
static const char *const names[] = {"x", "y"};
static const char *const paths[] = {"/metrics", "/api/*", "*", "/ap*", "/api"};
static const char *const namespaces[] = {NULL, "a", "b"};
static const char *const objects[] = {"r1", "r2", "a/r1"};
static const char *const users[] = {"ann", "system:serviceaccount:a:sa", "bob"};
static const char *const user_groups[] = {"dev", "ops"};

/* --- objects as the table gets them --- */

static void put_text(struct buf *b, const char *key, const char *text)
{
    mp_put_z(b, key);
    mp_put_z(b, text);
}

static void put_texts(struct buf *b, const char *key, const char *const *texts)
{
    uint32_t n = 0;
    while (n < LISTED && texts[n]) n++;
    mp_put_z(b, key);
    mp_put_array(b, n);
    for (uint32_t i = 0; i < n; i++) mp_put_z(b, texts[i]);
}

static struct object *object_make(const struct kind *kind, const char *ns, const char *name,
                                  struct buf *body)
{
    struct ident *id = ident_new(kind, ns ? istr_of(ns) : NULL, str_of(name));
    struct object *o = object_new(id, doc_from_buf(body), NULL);
    object_seal(o);
    return o;
}

static struct object *role_object(const struct naive_role *r)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 1);
    mp_put_z(&b, "rules");
    mp_put_array(&b, r->count);
    for (unsigned i = 0; i < r->count; i++) {
        mp_put_map(&b, 5);
        put_texts(&b, "verbs", r->rules[i].verbs);
        put_texts(&b, "apiGroups", r->rules[i].groups);
        put_texts(&b, "resources", r->rules[i].resources);
        put_texts(&b, "resourceNames", r->rules[i].names);
        put_texts(&b, "nonResourceURLs", r->rules[i].paths);
    }
    return object_make(r->ns ? kind_role : kind_clusterrole, r->ns, r->name, &b);
}

static struct object *binding_object(const struct naive_binding *n)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 2);
    mp_put_z(&b, "roleRef");
    mp_put_map(&b, 2);
    put_text(&b, "kind", n->of_role ? "Role" : "ClusterRole");
    put_text(&b, "name", n->role);
    mp_put_z(&b, "subjects");
    mp_put_array(&b, 1);
    mp_put_map(&b, n->subject_ns ? 3 : 2);
    put_text(&b, "kind", n->subject_kind);
    put_text(&b, "name", n->subject);
    if (n->subject_ns) put_text(&b, "namespace", n->subject_ns);
    return object_make(n->ns ? kind_binding : kind_clusterbinding, n->ns, n->name, &b);
}

/* --- the naive evaluator --- */

static bool same(const char *a, const char *b)
{
    return a == b || (a && b && !strcmp(a, b));
}

static bool listed(const char *const *texts, const char *one)
{
    for (unsigned i = 0; i < LISTED && texts[i]; i++)
        if (!strcmp(texts[i], one)) return true;
    return false;
}

static bool naive_resource(const struct naive_rule *r, const char *resource, const char *sub)
{
    mem_auto char *whole = *sub ? mem_printf("%s/%s", resource, sub) : mem_strdup(resource);
    mem_auto char *any = mem_printf("*/%s", sub);
    return listed(r->resources, "*") || listed(r->resources, whole) ||
           (*sub && listed(r->resources, any));
}

struct question {
    const char *user, *group, *verb, *api_group, *resource, *sub, *ns, *name, *path;
};

static bool naive_rule(const struct naive_rule *r, const struct question *q)
{
    if (!listed(r->verbs, "*") && !listed(r->verbs, q->verb)) return false;
    for (unsigned i = 0; q->path && i < LISTED && r->paths[i]; i++)
        if (!fnmatch(r->paths[i], q->path, 0)) return true;
    if (q->path) return false;
    return (listed(r->groups, "*") || listed(r->groups, q->api_group)) &&
           naive_resource(r, q->resource, q->sub) && (!r->names[0] || listed(r->names, q->name));
}

static bool naive_binds(const struct naive_binding *b, const struct question *q)
{
    if (!b->exists || (b->ns && (q->path || !same(b->ns, q->ns)))) return false;
    if (!strcmp(b->subject_kind, "User")) return !strcmp(b->subject, q->user);
    if (!strcmp(b->subject_kind, "Group")) return !strcmp(b->subject, q->group);
    const char *ns = b->subject_ns ? b->subject_ns : b->ns;
    mem_auto char *account = mem_printf("system:serviceaccount:%s:%s", ns ? ns : "", b->subject);
    return ns && !strcmp(account, q->user);
}

static bool naive_allows(const struct question *q)
{
    for (unsigned i = 0; i < OBJECTS; i++) {
        const struct naive_binding *b = &bindings[i];
        if (!naive_binds(b, q)) continue;
        for (unsigned j = 0; j < OBJECTS; j++) {
            const struct naive_role *r = &roles[j];
            bool found = r->exists && !strcmp(r->name, b->role) &&
                         (b->of_role ? r->ns && same(r->ns, b->ns) : !r->ns);
            for (unsigned k = 0; found && k < r->count; k++)
                if (naive_rule(&r->rules[k], q)) return true;
        }
    }
    return false;
}

/* --- random changes and questions --- */

#define FILL(to, list, most)                                                                       \
    for (unsigned n = pick((most) + 1), i = 0; i < n; i++) (to)[i] = PICK(list)

static void change_role(struct rbac *table)
{
    struct naive_role new = {.exists = true, .ns = PICK(namespaces), .name = PICK(objects)};
    struct naive_role *to = NULL;
    for (unsigned i = 0; i < OBJECTS; i++) {
        bool it = roles[i].exists && same(roles[i].ns, new.ns) && same(roles[i].name, new.name);
        if (it || (!to && !roles[i].exists)) to = &roles[i];
        if (it) break;
    }
    new.count = pick(RULES + 1);
    for (unsigned r = 0; r < new.count; r++) {
        struct naive_rule *rule = &new.rules[r];
        FILL(rule->verbs, verbs, 2);
        FILL(rule->groups, groups, 2);
        FILL(rule->resources, resources, 2);
        if (!pick(3)) FILL(rule->names, names, 1);
        FILL(rule->paths, paths, 1);
    }
    struct object *o = role_object(&new);
    if (to->exists && !pick(3)) {
        to->exists = false;
        rbac_remove(table, o);
    } else {
        *to = new;
        rbac_put(table, o);
    }
    object_unref(o);
}

static void change_binding(struct rbac *table)
{
    static const char *const kinds[] = {"User", "Group", "ServiceAccount"};
    unsigned at = pick(OBJECTS);
    struct naive_binding *b = &bindings[at];
    static char binding_names[OBJECTS][8];
    if (!b->exists) {
        snprintf(binding_names[at], sizeof binding_names[at], "b%u", at);
        *b = (struct naive_binding){.exists = true, .name = binding_names[at]};
        b->ns = PICK(namespaces);
        b->role = PICK(objects);
        b->of_role = b->ns && pick(2);
        b->subject_kind = PICK(kinds);
        b->subject = *b->subject_kind == 'U'   ? PICK(users)
                     : *b->subject_kind == 'G' ? PICK(user_groups)
                                               : "sa";
        if (*b->subject_kind == 'S') b->subject_ns = PICK(namespaces);
        struct object *o = binding_object(b);
        rbac_put(table, o);
        object_unref(o);
        return;
    }
    struct object *o = binding_object(b);
    rbac_remove(table, o);
    object_unref(o);
    b->exists = false;
}

static bool ask(const struct rbac *table, const struct question *q)
{
    buf_auto struct buf list = BUF_INIT;
    mp_put_array(&list, 1);
    mp_put_z(&list, q->group);
    struct rbac_user u = {str_of(q->user), mp_read(list.data, list.len)};
    return rbac_allows(table, &u,
                       &(struct rbac_access){.verb = str_of(q->verb),
                                             .path = str_of(q->path),
                                             .group = str_of(q->api_group),
                                             .resource = str_of(q->resource),
                                             .subresource = str_of(q->sub),
                                             .ns = str_of(q->path ? NULL : q->ns),
                                             .name = str_of(q->name)},
                       NULL);
}

static void the_table_decides_as_a_look_at_every_rule(void **state)
{
    static const char *const asked_verbs[] = {"get", "list", "delete"};
    static const char *const asked_resources[] = {"pods", "scale", "nodes"};
    static const char *const subs[] = {"", "", "log", "a/b"};
    static const char *const asked_paths[] = {"/metrics", "/api", "/api/v1", "/"};
    static const char *const asked_names[] = {"", "x", "z"};
    unsigned allowed = 0, total = 0;
    (void)state;
    for (seed = 1; seed < 200; seed++) {
        uint64_t round = seed;
        struct rbac *table = rbac_new();
        memset(roles, 0, sizeof roles);
        memset(bindings, 0, sizeof bindings);
        for (unsigned step = 0; step < 100; step++) {
            (pick(2) ? change_role : change_binding)(table);
            struct question q = {PICK(users),           PICK(user_groups),     PICK(asked_verbs),
                                 pick(2) ? "" : "apps", PICK(asked_resources), PICK(subs),
                                 PICK(namespaces),      PICK(asked_names),     NULL};
            if (!pick(4)) q.path = PICK(asked_paths);
            bool expected = naive_allows(&q);
            if (ask(table, &q) != expected)
                fail_msg("seed %u, step %u: %s may %s%s %s %s/%s in %s", (unsigned)round, step,
                         q.user, expected ? "" : "not ", q.verb, q.path ? q.path : "", q.resource,
                         q.sub, q.ns ? q.ns : "all");
            allowed += expected;
            total++;
        }
        rbac_free(table);
        seed = round;
    }
    assert_in_range(allowed, total / 20, total - total / 20); /* both answers occur */
}

/* --- limits --- */

static void put(struct rbac *table, struct object *o)
{
    rbac_put(table, o);
    object_unref(o);
}

/* A ClusterRole to get all pods (`names` == 0), or the pod x, which it names so many times. */
static void put_role(struct rbac *table, const char *name, unsigned names)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 1);
    mp_put_z(&b, "rules");
    mp_put_array(&b, 1);
    mp_put_map(&b, 4);
    put_texts(&b, "verbs", (const char *const[LISTED]){"get"});
    put_texts(&b, "apiGroups", (const char *const[LISTED]){""});
    put_texts(&b, "resources", (const char *const[LISTED]){"pods"});
    mp_put_z(&b, "resourceNames");
    mp_put_array(&b, names);
    for (unsigned i = 0; i < names; i++) mp_put_z(&b, "x");
    put(table, object_make(kind_clusterrole, NULL, name, &b));
}

static void bind(struct rbac *table, const char *ns, const char *name, const char *role,
                 const char *kind, const char *subject)
{
    put(table,
        binding_object(&(struct naive_binding){
            .ns = ns, .name = name, .role = role, .subject_kind = kind, .subject = subject}));
}

static void unbind(struct rbac *table, const char *ns, const char *name)
{
    struct object *o = binding_object(&(struct naive_binding){
        .ns = ns, .name = name, .role = "r", .subject_kind = "User", .subject = "x"});
    rbac_remove(table, o);
    object_unref(o);
}

/* May ann, of the group dev, get this pod in the namespace a? */
static bool ann_gets(const struct rbac *table, const char *pod, struct buf *why)
{
    buf_auto struct buf list = BUF_INIT;
    mp_put_array(&list, 1);
    mp_put_z(&list, "dev");
    struct rbac_user u = {STR("ann"), mp_read(list.data, list.len)};
    const struct rbac_access a = {
        .verb = STR("get"), .resource = STR("pods"), .ns = STR("a"), .name = str_of(pod)};
    buf_clear(why);
    return rbac_allows(table, &u, &a, why);
}

static bool count_rule(void *ctx, const struct rbac_rule *rule)
{
    unsigned *count = ctx;
    (void)rule;
    ++*count;
    return true;
}

static void a_role_that_is_bound_many_times_is_read_once(void **state)
{
    struct rbac *table = rbac_new();
    unsigned count = 0;
    (void)state;
    put_role(table, "r", 1);
    bind(table, NULL, "1", "r", "User", "ann");
    bind(table, "a", "2", "r", "User", "ann");
    bind(table, "a", "3", "r", "User", "ann");
    for (unsigned i = 0; i < 2; i++)
        rbac_each_rule(table, &(struct rbac_user){.name = STR("ann")}, STR("a"), count_rule,
                       &count);
    assert_int_equal(count, 2); /* once each time */
    rbac_free(table);
}

static void a_decision_reads_a_limited_number_of_rules(void **state)
{
    struct rbac *table = rbac_new();
    buf_auto struct buf why = BUF_INIT;
    (void)state;
    put_role(table, "huge", 1000 * 1000);
    bind(table, "a", "1", "huge", "User", "ann");
    assert_false(ann_gets(table, "x", &why));
    assert_string_equal(why.data,
                        "RBAC: the user has too many roles or rules to evaluate them all");
    put_role(table, "small", 0);
    bind(table, "a", "2", "small", "User", "ann");
    assert_true(ann_gets(table, "x", &why)); /* what is too large does not hide the rest */
    rbac_free(table);
}

/* Who may write bindings in a namespace cannot take away rights to the whole cluster. */
static void many_bindings_in_a_namespace_leave_the_rights_to_the_cluster(void **state)
{
    struct rbac *table = rbac_new();
    buf_auto struct buf why = BUF_INIT;
    char name[16];
    (void)state;
    put_role(table, "other", 1);
    put_role(table, "small", 0);
    for (unsigned i = 0; i < 30 * 1000; i++) {
        snprintf(name, sizeof name, "%u", i);
        bind(table, "a", name, "other", "User", "ann");
    }
    bind(table, "a", "last", "small", "User", "ann");
    assert_false(ann_gets(table, "y", &why));
    unsigned rules = 0;
    size_t cost = rbac_each_rule(table, &(struct rbac_user){.name = STR("ann")}, STR("a"),
                                 count_rule, &rules);
    assert_int_equal(rules, 1);
    assert_in_range(cost, 100 * 1000, 200 * 1000); /* bindings to one role cost time, too */
    bind(table, NULL, "all", "small", "Group", "dev");
    assert_true(ann_gets(table, "y", &why));
    rbac_free(table);
}

static void a_refusal_names_only_some_of_many_missing_roles(void **state)
{
    struct rbac *table = rbac_new();
    buf_auto struct buf why = BUF_INIT, longest = BUF_INIT;
    char name[16];
    (void)state;
    for (unsigned i = 0; i < 100 * 1000; i++) buf_putc(&longest, 'x');
    bind(table, "a", "long", longest.data, "User", "ann");
    assert_false(ann_gets(table, "x", &why));
    assert_string_equal(why.data, "RBAC: more roles not found");
    bind(table, "a", "short", "r", "User", "ann");
    assert_false(ann_gets(table, "x", &why));
    assert_string_equal(why.data, "RBAC: clusterrole.rbac.authorization.k8s.io \"r\" not found, "
                                  "more roles not found");
    for (unsigned i = 0; i < 1000; i++) {
        snprintf(name, sizeof name, "%u", i);
        bind(table, "a", name, name, "User", "ann");
    }
    assert_false(ann_gets(table, "x", &why));
    assert_in_range(why.len, 500, 2000);
    assert_true(str_ends((struct str){why.data, why.len}, "not found, more roles not found"));
    rbac_free(table);
}

/* A search through the user's other bindings for each would be many times the work of adding them. */
static void many_bindings_of_one_user_are_dropped_quickly(void **state)
{
    struct rbac *table = rbac_new();
    buf_auto struct buf why = BUF_INIT;
    char name[16];
    (void)state;
    put_role(table, "r", 0);
    const uint64_t start = work_done();
    for (unsigned i = 0; i < 5000; i++) {
        snprintf(name, sizeof name, "%u", i);
        bind(table, NULL, name, "r", "User", "ann");
    }
    const uint64_t added = work_done();
    for (unsigned i = 0; i < 5000; i++) {
        snprintf(name, sizeof name, "%u", i);
        unbind(table, NULL, name);
    }
    assert_true(work_done() - added < 2 * (added - start));
    assert_false(ann_gets(table, "x", &why));
    bind(table, NULL, "1", "r", "User", "ann");
    assert_true(ann_gets(table, "x", &why));
    rbac_clear(table);
    put_role(table, "r", 0);
    assert_false(ann_gets(table, "x", &why));
    bind(table, NULL, "1", "r", "User", "ann");
    assert_true(ann_gets(table, "x", &why)); /* the table can be filled again */
    rbac_free(table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_decides_as_a_look_at_every_rule),
        cmocka_unit_test(a_role_that_is_bound_many_times_is_read_once),
        cmocka_unit_test(a_decision_reads_a_limited_number_of_rules),
        cmocka_unit_test(many_bindings_in_a_namespace_leave_the_rights_to_the_cluster),
        cmocka_unit_test(a_refusal_names_only_some_of_many_missing_roles),
        cmocka_unit_test(many_bindings_of_one_user_are_dropped_quickly),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
