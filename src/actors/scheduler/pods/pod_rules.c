#include "actors/scheduler/pods/pod_rules.h"

#include "base/compare.h"
#include "base/intern.h"
#include "base/mem.h"
#include "kube/selector/label_keys.h"

#include <assert.h>

/* --- peers --- */

/* Returns the rule's label selector, narrowed by matchLabelKeys and mismatchLabelKeys. */
static struct selector *read_labels(struct mp rule, struct mp labels)
{
    struct mp given = mp_get(rule, "labelSelector");
    struct selector *selector = NULL;
    buf_auto struct buf b = BUF_INIT;
    if (label_keys_narrow(rule, labels, &b)) given = mp_read_buf(&b);
    if (selector_from_doc(given, &selector, NULL)) {
        /* An invalid selector selects nothing, like a missing one. */
        int rc = selector_from_doc((struct mp){0}, &selector, NULL);
        assert(rc == 0);
    }
    return selector;
}

static void add_selector(struct buf *b, const struct selector *s, struct mp given)
{
    /* A missing selector matches nothing, so it must not look like an empty one. */
    buf_putc(b, given.type == MP_MAP ? '{' : '-');
    selector_format(s, b);
    buf_putc(b, '}');
}

static struct peers peers_read(istr ns, struct mp rule, struct mp labels)
{
    struct mp names = mp_get(rule, "namespaces"), by = mp_get(rule, "namespaceSelector");
    struct peers p = {.labels = read_labels(rule, labels)};
    buf_auto struct buf text = BUF_INIT;
    bool own = by.type != MP_MAP && !(names.type == MP_ARRAY && names.count);
    p.namespaces = mem_alloc((1 + (own ? 0 : names.count)) * sizeof *p.namespaces);
    if (own) p.namespaces[p.namespace_count++] = ns ? istr_hold(istr_str(ns)) : NULL;
    if (!own)
        mp_each(it, names) p.namespaces[p.namespace_count++] = istr_hold(mp_str(it.value));
    if (by.type == MP_MAP && selector_from_doc(by, &p.namespaces_by_labels, NULL))
        p.namespaces_by_labels = NULL;
    if (!own) qsort(p.namespaces, p.namespace_count, sizeof *p.namespaces, compare_c_strings);
    for (uint32_t i = 0; i < p.namespace_count; i++)
        buf_printf(&text, "%s/", p.namespaces[i] ? p.namespaces[i] : "");
    add_selector(&text, p.namespaces_by_labels, by);
    add_selector(&text, p.labels, mp_get(rule, "labelSelector"));
    p.id = digest_of(text.data, text.len);
    return p;
}

static void peers_free(struct peers *p)
{
    for (uint32_t i = 0; i < p->namespace_count; i++) istr_release(p->namespaces[i]);
    mem_free(p->namespaces);
    selector_free(p->namespaces_by_labels);
    selector_free(p->labels);
}

bool peers_include(const struct peers *p, istr ns, struct mp ns_labels, struct mp labels)
{
    bool there = false;
    for (uint32_t i = 0; i < p->namespace_count && !there; i++) there = p->namespaces[i] == ns;
    if (!there && p->namespaces_by_labels)
        there = selector_matches(p->namespaces_by_labels, ns_labels);
    return there && selector_matches(p->labels, labels);
}

/* --- rules --- */

struct reader {
    struct pod_rules *out;
    istr ns;
    struct mp labels; /* The labels of the pod whose rules are being read. */
};

static struct pod_rule *add_rule(struct reader *r, enum rule_kind kind, struct mp rule)
{
    struct pod_rule *new = &r->out->rules[r->out->count++];
    struct peers *peers = &r->out->peers[r->out->peers_count++];
    *peers = peers_read(r->ns, rule, r->labels);
    *new = (struct pod_rule){.kind = kind,
                             .key = istr_hold(mp_str(mp_get(rule, "topologyKey"))),
                             .peers = peers,
                             .peers_count = 1};
    return new;
}

/* Adds a RULE_AFFINITY and a RULE_ATTRACTS for each required affinity term. To satisfy the affinity, a single pod must
 * match the peers of all terms, and must be in the right domain for each term. */
static void add_near(struct reader *r, struct mp terms)
{
    const struct peers *first = &r->out->peers[r->out->peers_count];
    mp_each(it, terms) add_rule(r, RULE_ATTRACTS, it.value)->weight = 1;
    for (uint32_t i = 0; i < terms.count; i++) {
        struct pod_rule *rule = &r->out->rules[r->out->count++];
        *rule = (struct pod_rule){.kind = RULE_AFFINITY,
                                  .key = istr_retain(rule[-(int64_t)terms.count].key),
                                  .peers = first,
                                  .peers_count = terms.count};
    }
}

static void add_preferred(struct reader *r, struct mp terms, int sign)
{
    mp_each(it, terms) {
        struct pod_rule *rule =
            add_rule(r, RULE_PREFERRED_AFFINITY, mp_get(it.value, "podAffinityTerm"));
        rule->weight = (int32_t)(sign * mp_i64(mp_get(it.value, "weight"), 0));
    }
}

static void add_spread(struct reader *r, struct mp constraint)
{
    bool must = !mp_is(mp_get(constraint, "whenUnsatisfiable"), "ScheduleAnyway");
    struct pod_rule *rule = add_rule(r, must ? RULE_SPREAD : RULE_PREFERRED_SPREAD, constraint);
    rule->skew = (int32_t)mp_i64(mp_get(constraint, "maxSkew"), 1);
    rule->domains_min = (int32_t)mp_i64(mp_get(constraint, "minDomains"), 1);
    rule->honors_affinity = !mp_is(mp_get(constraint, "nodeAffinityPolicy"), "Ignore");
    rule->honors_taints = mp_is(mp_get(constraint, "nodeTaintsPolicy"), "Honor");
}

static struct mp list_of(struct mp affinity, const char *field)
{
    struct mp list = mp_get(affinity, field);
    return list.type == MP_ARRAY ? list : (struct mp){0};
}

struct pod_rules *pod_rules_read(istr ns, struct mp labels, struct mp spec)
{
    static const char required[] = "requiredDuringSchedulingIgnoredDuringExecution",
                      preferred[] = "preferredDuringSchedulingIgnoredDuringExecution";
    struct mp near = mp_path(spec, "affinity.podAffinity"),
              apart = mp_path(spec, "affinity.podAntiAffinity"),
              even = list_of(spec, "topologySpreadConstraints");
    uint32_t count = 2 * list_of(near, required).count + list_of(near, preferred).count +
                     list_of(apart, required).count + list_of(apart, preferred).count + even.count;
    if (!count) return NULL;
    struct reader r = {.out = mem_new(struct pod_rules), .ns = ns, .labels = labels};
    r.out->refs = 1;
    r.out->rules = mem_alloc(count * sizeof *r.out->rules);
    r.out->peers = mem_alloc(count * sizeof *r.out->peers);
    mp_each(it, even) add_spread(&r, it.value);
    add_near(&r, list_of(near, required));
    mp_each(it, list_of(apart, required)) add_rule(&r, RULE_ANTI_AFFINITY, it.value);
    add_preferred(&r, list_of(near, preferred), 1);
    add_preferred(&r, list_of(apart, preferred), -1);
    return r.out;
}

struct pod_rules *pod_rules_ref(struct pod_rules *r)
{
    r->refs++;
    return r;
}

void pod_rules_unref(struct pod_rules *r)
{
    if (!r || --r->refs) return;
    for (uint32_t i = 0; i < r->peers_count; i++) peers_free(&r->peers[i]);
    for (uint32_t i = 0; i < r->count; i++) istr_release(r->rules[i].key);
    mem_free(r->peers);
    mem_free(r->rules);
    mem_free(r);
}
