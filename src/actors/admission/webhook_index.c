#include "actors/admission/webhook_index.h"

#include "base/mem.h"

#define GROUP "admissionregistration.k8s.io"

/* Where a kind of configuration has its rules. */
static const struct source {
    const char *key;
    enum review_step step;
    /* list: of webhooks, each with rules; or the spec of a policy, where matchConstraints has them. */
    const char *list, *rules;
    const char *bindings; /* a policy only acts where one of these names it */
} sources[] = {
    {"mutatingwebhookconfigurations." GROUP, REVIEW_CHANGE, "webhooks", "rules", NULL},
    {"validatingwebhookconfigurations." GROUP, REVIEW_CHECK, "webhooks", "rules", NULL},
    {"mutatingadmissionpolicies." GROUP, REVIEW_CHANGE, "spec", "resourceRules",
     "mutatingadmissionpolicybindings." GROUP},
    {"mutatingadmissionpolicybindings." GROUP, REVIEW_CHANGE, NULL, NULL, NULL},
    {"validatingadmissionpolicies." GROUP, REVIEW_CHECK, "spec", "resourceRules",
     "validatingadmissionpolicybindings." GROUP},
    {"validatingadmissionpolicybindings." GROUP, REVIEW_CHECK, NULL, NULL, NULL},
};
enum { SOURCES = COUNT_OF(sources), KNOWN = 1U << 31 };

static const struct kind *source_kind(const struct source *s)
{
    return kind_by_key(str_of(s->key));
}

void webhook_index_init(struct webhook_index *x, struct world *w)
{
    *x = (struct webhook_index){.world = w};
    webhook_index_restored(x);
}

void webhook_index_free(struct webhook_index *x)
{
    mem_free(x->by_kind);
}

static void forget(struct webhook_index *x)
{
    if (x->kinds) memset(x->by_kind, 0, x->kinds * sizeof *x->by_kind);
}

void webhook_index_changed(struct webhook_index *x, const struct change *change)
{
    const struct object *any = change->after ? change->after : change->before;
    if (!str_is(str_of(any->id->kind->group), GROUP)) return;
    webhook_index_restored(x);
}

void webhook_index_restored(struct webhook_index *x)
{
    x->configurations = x->changers = 0;
    for (size_t i = 0; i < SOURCES; i++) {
        size_t count = world_count(x->world, source_kind(&sources[i]));
        x->configurations += count;
        if (sources[i].step == REVIEW_CHANGE) x->changers += count;
    }
    forget(x);
}

bool webhook_index_exempts(const struct kind *kind)
{
    return str_is(str_of(kind->group), GROUP);
}

/* --- the table --- */

static unsigned bit_of(enum review_step step, bool subresource, enum rule_operation operation)
{
    unsigned place = 0;
    while (1U << place != (unsigned)operation) place++;
    return 1U << (place + (subresource ? 4 : 0) + (step == REVIEW_CHECK ? 8 : 0));
}

/* A subresource matches if any would: which ones there are does not matter here. */
static bool rules_take(struct mp rules, struct rule_request *r, bool subresource)
{
    if (!subresource) return rules_match(rules, r);
    for (struct mp_iter rule = mp_items(rules); mp_iter_next(&rule);)
        for (struct mp_iter it = mp_items(mp_get(rule.value, "resources")); mp_iter_next(&it);) {
            struct str pattern = mp_str(it.value), resource;
            str_split(&pattern, '/', &resource);
            r->subresource = pattern;
            if (pattern.n && rule_matches(rule.value, r)) return true;
        }
    return false;
}

static uint32_t bits_of(struct mp rules, enum review_step step, const struct kind *kind)
{
    uint32_t bits = 0;
    struct rule_request r = {.resource = str_of(kind->resource),
                             .namespaced = kind->namespaced,
                             .any_scope = kind->custom}; /* only their definition has it */
    for (unsigned i = 0; i < 8; i++) {
        r.operation = (enum rule_operation)(1U << (i % 4));
        r.subresource = (struct str){0};
        r.group = str_of(kind->group);
        bool takes = rules_take(rules, &r, i >= 4);
        for (unsigned v = 0; !takes && v < kind->version_count; v++) {
            r.group =
                str_of(kind->versions[v].group); /* another group may serve the same objects */
            takes = rules_take(rules, &r, i >= 4);
        }
        if (takes) bits |= bit_of(step, i >= 4, r.operation);
    }
    return bits;
}

static bool acts(const struct webhook_index *x, const struct source *s, const struct actor *a)
{
    if (!s->list || !s->bindings) return s->list;
    const struct kind *kind = kind_by_key(str_of(s->bindings));
    for (struct actor *b = world_first(x->world, kind, NULL); b; b = world_next(b, NULL))
        if (str_eq(mp_str(doc_path(b->object->body, "spec.policyName")), actor_name(a)))
            return true;
    return false;
}

static uint32_t work_out(const struct webhook_index *x, const struct kind *kind)
{
    uint32_t bits = KNOWN;
    for (size_t i = 0; i < SOURCES; i++) {
        const struct source *s = &sources[i];
        for (struct actor *a = world_first(x->world, source_kind(s), NULL); a;
             a = world_next(a, NULL))
            for (struct mp_iter it =
                     mp_items(acts(x, s, a) ? doc_path(a->object->body, s->list) : (struct mp){0});
                 mp_iter_next(&it);)
                bits |= bits_of(mp_get(it.value, s->rules), s->step, kind);
    }
    return bits;
}

bool webhook_index_has(struct webhook_index *x, enum review_step step, const struct kind *kind,
                       bool subresource, enum rule_operation operation)
{
    if (!x->configurations) return false;
    if (kind->index >= x->kinds) {
        size_t before = x->kinds;
        x->kinds = kind_count() > kind->index ? kind_count() : kind->index + 1U;
        x->by_kind = mem_resize(x->by_kind, x->kinds * sizeof *x->by_kind);
        memset(x->by_kind + before, 0, (x->kinds - before) * sizeof *x->by_kind);
    }
    uint32_t *bits = &x->by_kind[kind->index];
    if (!*bits) *bits = work_out(x, kind);
    return *bits & bit_of(step, subresource, operation);
}

void webhook_index_list(const struct webhook_index *x, struct review *r)
{
    r->configurations = mem_alloc((x->configurations + 1) * sizeof(struct object *));
    for (size_t i = 0; i < SOURCES; i++) {
        if (sources[i].step != r->step) continue;
        for (struct actor *a = world_first(x->world, source_kind(&sources[i]), NULL); a;
             a = world_next(a, NULL))
            r->configurations[r->configuration_count++] = object_ref(a->object);
    }
}
