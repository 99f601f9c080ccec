#include "api/webhooks/policies.h"

#include "api/auth/roles/rbac.h"
#include "api/encoding/seal.h"
#include "api/encoding/versions.h"
#include "api/webhooks/webhooks_internal.h"
#include "base/mem.h"
#include "kube/admission/policy/mutation/mutation.h"
#include "kube/crd/served.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

/* --- compiled policies --- */

struct compiled_policy {
    unsigned refs;
    const struct ident *id; /* The key in the cache's map. */
    struct object *of;
    struct policy *policy;
};

static void compiled_unref(struct compiled_policy *c)
{
    if (!c || --c->refs) return;
    object_unref(c->of);
    policy_free(c->policy);
    mem_free(c);
}

/* Drops all entries if `all` is set. Otherwise it drops those whose policy was changed or deleted. It recognizes them
 * because the cache then holds the only reference to the policy object. */
static void cache_sweep(struct policy_cache *cache, bool all)
{
    enum { SWEEP_LEAST = 64 };
    struct compiled_policy *c;
    for (size_t i = 0; (c = map_next(&cache->compiled, &i));) {
        if (!all && !object_is_unshared(c->of)) continue;
        map_del(&cache->compiled, &c->id, sizeof(struct ident *));
        compiled_unref(c);
    }
    cache->sweep_at = 2 * cache->compiled.count + SWEEP_LEAST;
}

void policy_cache_free(struct policy_cache *cache)
{
    cache_sweep(cache, true);
    map_free(&cache->compiled);
    rbac_free(cache->roles);
}

static struct compiled_policy *compiled_get(struct policy_cache *cache, struct object *of)
{
    const struct ident *id = of->id;
    struct compiled_policy *c = map_get(&cache->compiled, &id, sizeof(struct ident *));
    if (!c || c->of != of) {
        if (c) map_del(&cache->compiled, &id, sizeof(struct ident *));
        compiled_unref(c);
        if (cache->compiled.count >= cache->sweep_at) cache_sweep(cache, false);
        c = mem_new(struct compiled_policy);
        *c = (struct compiled_policy){1, id, object_ref(of),
                                      policy_compile(object_name(of), doc_path(of->body, "spec"))};
        map_put(&cache->compiled, &c->id, sizeof(struct ident *), c);
    }
    c->refs++;
    return c;
}

/* --- which policies match --- */

/* `match` is a policy's matchConstraints or a binding's matchResources. Without resourceRules, it matches every
 * resource. */
static bool matches(const struct admission_call *v, struct mp match,
                    const struct kind_version **version)
{
    const struct subject *s = &v->subject;
    struct mp rules = mp_get(match, "resourceRules"),
              excluded = mp_get(match, "excludeResourceRules");
    bool exact = mp_is(mp_get(match, "matchPolicy"), "Exact");
    *version = rules.count ? subject_match_rules(s, rules, exact) : s->used;
    if (!*version || (excluded.count && subject_match_rules(s, excluded, exact))) return false;
    return admission_call_selects(v, match);
}

static bool mentions_authorizer(struct mp expressions)
{
    return expressions.raw.n && memmem(expressions.raw.p, expressions.raw.n, "authorizer", 10);
}

static void add_use(struct admission_call *v, struct object *policy, struct object *binding,
                    const struct kind_version *version)
{
    struct compiled_policy *compiled = compiled_get(&v->w->policies, policy);
    struct mp spec = doc_path(policy->body, "spec"), own = doc_path(binding->body, "spec");
    struct mp kind = mp_get(spec, "paramKind"), reference = mp_get(own, "paramRef");
    struct policy_use *u = &v->policies.items[v->policies.count++];
    *u = (struct policy_use){.compiled = compiled,
                             .policy = compiled->policy,
                             .spec = spec,
                             .binding = own,
                             .binding_name = object_name(binding),
                             .version = version,
                             .reinvoked = mp_is(mp_get(spec, "reinvocationPolicy"), "IfNeeded")};
    if (kind.type == MP_MAP && reference.type == MP_MAP) {
        u->params = mem_new(struct policy_params);
        *u->params = (struct policy_params){.kind = kind, .reference = reference};
    }
    v->policies.asks_authorizer |= mentions_authorizer(spec);
}

static void list_uses(struct admission_call *v)
{
    const struct review *r = v->r;
    const struct kind_version *version, *any;
    size_t cap = 0;
    for (size_t i = 0; i + 1 < r->configuration_count; i++) {
        struct object *policy = r->configurations[i], *binding = r->configurations[i + 1];
        struct mp constraints = doc_path(policy->body, "spec.matchConstraints");
        if (constraints.type != MP_MAP || !matches(v, constraints, &version) ||
            !matches(v, doc_path(binding->body, "spec.matchResources"), &any))
            continue;
        mem_grow(v->policies.items, v->policies.count, cap, 4);
        add_use(v, policy, binding, version);
    }
}

/* --- loading parameters and roles from the core --- */

struct policy_query {
    struct gate_query query;
    struct admission_call *v;
    uint64_t roles_known; /* The revision of the cached RBAC table when the query was sent. */
    struct role_update roles;
    void (*then)(struct admission_call *v);
};

static void find_on_core(struct gate_query *a, struct system *s)
{
    struct policy_query *q = container_of(a, struct policy_query, query);
    struct policy_uses *uses = &q->v->policies;
    for (size_t i = 0; i < uses->count; i++)
        if (uses->items[i].params)
            policy_params_find(uses->items[i].params, system_world(s), q->v->r->ns);
    if (uses->asks_authorizer) q->roles = system_role_update(s, q->roles_known);
}

static void found(struct gate_query *a, int status)
{
    struct policy_query *q = container_of(a, struct policy_query, query);
    struct admission_call *v = q->v;
    for (size_t i = 0; i < v->policies.count; i++) {
        struct policy_params *p = v->policies.items[i].params;
        if (p && status) p->wrong = "the parameters could not be read";
        if (p) policy_params_open(p);
    }
    policy_cache_update_roles(&v->w->policies, &q->roles);
    void (*then)(struct admission_call *) = q->then;
    mem_free(q);
    then(v);
}

void policies_find(struct admission_call *v, void (*then)(struct admission_call *v))
{
    bool asks = false;
    list_uses(v);
    for (size_t i = 0; i < v->policies.count; i++) asks |= v->policies.items[i].params != NULL;
    for (size_t i = 0; i < v->count; i++)
        v->policies.asks_authorizer |=
            mentions_authorizer(mp_get(v->list[i].doc, "matchConditions"));
    if (!asks && !v->policies.asks_authorizer) {
        then(v);
        return;
    }
    struct policy_query *q = mem_new(struct policy_query);
    *q = (struct policy_query){.v = v, .then = then, .roles_known = v->w->policies.roles_revision};
    q->query = (struct gate_query){
        .home = v->w->options.home, .freshness = FRESH_ANY, .on_core = find_on_core, .done = found};
    gate_query(v->w->options.gate, &q->query);
}

void policies_free(struct admission_call *v)
{
    for (size_t i = 0; i < v->policies.count; i++) {
        compiled_unref(v->policies.items[i].compiled);
        policy_params_free(v->policies.items[i].params);
    }
    mem_free(v->policies.items);
}

/* --- evaluating --- */

/* Appends parameter object `i` as a document in the API version that paramKind names. */
static void put_params(const struct admission_call *v, const struct policy_params *p, size_t i,
                       struct buf *out)
{
    buf_auto struct buf whole = BUF_INIT, own = BUF_INIT, name = BUF_INIT;
    struct object *opened = seal_decrypt(v->w->options.seal_key, p->objects[i], NULL);
    if (!opened) return;
    served_put_doc(opened, p->version, &whole);
    object_unref(opened);
    mp_put_z(&name, p->version->api_version);
    edit_put(out, version_from_stored(p->version, mp_read_buf(&whole), &own), "apiVersion",
             buf_str(&name));
}

/* Calls `fn` for each parameter object, or once if the policy has no parameters. */
static void each_input(struct admission_call *v, struct review_view *w, struct policy_use *u,
                       struct policy_result *result,
                       void (*fn)(struct admission_call *v, struct policy_use *u,
                                  const struct policy_input *in, struct policy_result *result))
{
    const struct policy_binding binding = {.name = u->binding_name};
    const struct policy_params *p = u->params;
    if (p && p->wrong) {
        policy_misconfigured(u->policy, &binding, p->wrong, result);
        return;
    }
    for (size_t i = 0; i < (p ? p->count : 1); i++) {
        buf_auto struct buf params = BUF_INIT;
        struct policy_input in = review_view_make(w, v, u->version);
        if (p) put_params(v, p, i, &params);
        in.params = mp_read_buf(&params);
        fn(v, u, &in, result);
    }
}

/* --- applying the results --- */

static void refuse(struct admission_call *v, const struct policy_result *result)
{
    struct review *r = v->r;
    buf_auto struct buf message = BUF_INIT, details = BUF_INIT;
    const char *name = admission_call_object_name(v);
    if (!result->is_whole) buf_printf(&message, "%s \"%s\" is forbidden: ", r->kind->key, name);
    buf_puts(&message, result->message.data);
    record_write(&details,
                 RECORD(FIELD_TEXT("name", name), FIELD_TEXT("group", r->kind->group),
                        FIELD_TEXT("kind", r->kind->resource),
                        FIELD_ARRAY("causes", RECORD(FIELD_TEXT("message", &result->message)))));
    refusal_put(&r->result, (int)result->code, result->reason, message.data, mp_read_buf(&details),
                &v->refusal);
}

static void apply_response(struct admission_call *v, struct policy_result *result)
{
    buf_auto struct buf annotations = BUF_INIT;
    for (size_t i = 0; i < result->warnings.count; i++)
        record_list_add(&v->warnings, FIELD_TEXT(NULL, result->warnings.items[i].message));
    policy_result_put_annotations(result, &annotations);
    mp_each(it, mp_read_buf(&annotations)) admission_call_annotate(v, it.key, mp_str(it.value));
    if (result->code) refuse(v, result);
    policy_result_free(result);
}

static void validate(struct admission_call *v, struct policy_use *u, const struct policy_input *in,
                     struct policy_result *result)
{
    (void)v;
    const struct policy_binding binding = {u->binding_name,
                                           mp_get(u->binding, "validationActions")};
    policy_validate(u->policy, &binding, in, result);
}

struct adoption {
    struct admission_call *v;
    const struct kind_version *version;
};

/* Makes the result of a mutation the current object, so that the next mutation sees it with defaults applied. */
static int adopt(void *context, struct mp changed, struct buf *out, struct error *err)
{
    const struct adoption *a = context;
    struct subject *s = &a->v->subject;
    bool before = s->changed;
    s->changed = false;
    int rc = subject_replace(s, a->version, changed, err);
    a->v->changes += s->changed;
    s->changed |= before;
    if (!rc) subject_put(s, a->version, false, out);
    return rc;
}

static void mutate(struct admission_call *v, struct policy_use *u, const struct policy_input *in,
                   struct policy_result *result)
{
    const struct policy_binding binding = {.name = u->binding_name};
    struct adoption adoption = {v, u->version};
    const struct mutation_target target = {subject_type(&v->subject, u->version), adopt, &adoption,
                                           v->r->has_legacy_behavior};
    buf_auto struct buf changed = BUF_INIT;
    if (target.type) mutation_apply(u->policy, &binding, in, &target, &changed, result);
}

static bool is_ready(const struct admission_call *v, const struct policy_use *u)
{
    const struct policy_params *p = u->params;
    return (!v->subject.converts || v->subject.shown == u->version) &&
           (!p || p->wrong || !p->definition || p->definition->webhook.type != MP_MAP ||
            p->converted || !gate_has_feature(v->w->options.gate, FEATURE_EXTENSIONS));
}

bool policies_evaluate(struct admission_call *v, void (*again)(struct admission_call *v))
{
    struct policy_uses *uses = &v->policies;
    struct policy_result result = {0};
    struct review_view view = {0};
    for (; uses->next < uses->count; uses->next++) {
        struct policy_use *u = &uses->items[uses->next];
        if (v->round && !(u->reinvoked && u->changes_seen < v->changes)) continue;
        if (!is_ready(v, u)) break;
        unsigned before = v->changes;
        bool refused = result.code != 0;
        struct str name = object_name(u->compiled->of);
        each_input(v, &view, u, &result, v->r->phase == REVIEW_VALIDATE ? validate : mutate);
        if (v->changes != before) admission_call_add_name(&v->changers, "policy", name);
        if (result.code && !refused) admission_call_add_name(&v->refusers, "policy", name);
        u->changes_seen = v->changes;
    }
    review_view_free(&view);
    apply_response(v, &result);
    if (uses->next == uses->count || v->r->result.http >= 400) return true;
    struct policy_use *u = &uses->items[uses->next];
    if (admission_call_ensure_version(v, u->version, again))
        admission_call_convert_params(v, u->params, again);
    return false;
}
