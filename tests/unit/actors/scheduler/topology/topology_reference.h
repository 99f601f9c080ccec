/* Where a pod may run beside other pods, and where it likes to, written down plainly from
 * Kubernetes' definitions: every question passes over all nodes and all pods. */
#pragma once

#include "actors/scheduler/ranking/placement_reference.h"
#include "kube/selector/affinity.h"
#include "kube/selector/taints.h"

enum { REF_NODES = 32, REF_PODS = 400, REF_NAMESPACES = 4 };

struct ref_pod {
    struct doc *body;
    istr ns;
    struct mp labels, near, apart, likes, dislikes, spreads; /* its rules, from the body */
    int node;                                                /* -1: none */
    bool leaving;
    uint64_t order; /* for the test's use */
};

struct ref_match { /* a remembered answer of ref_term_matches */
    struct {
        const void *term, *own, *other;
        istr own_ns, other_ns;
    } of;
    bool yes;
};
enum { REF_MATCHES = 16384 };

struct ref_world {
    struct ref_match *matches;       /* REF_MATCHES, by hash; clear them when labels change */
    struct object *nodes[REF_NODES]; /* NULL: there is none */
    struct ref_pod pods[REF_PODS];
    unsigned pod_count;
    struct object *namespaces[REF_NAMESPACES];
};

#define REF_REQUIRED  "requiredDuringSchedulingIgnoredDuringExecution"
#define REF_PREFERRED "preferredDuringSchedulingIgnoredDuringExecution"

static inline struct ref_pod ref_pod_of(struct doc *body, istr ns)
{
    return (struct ref_pod){.body = body,
                            .ns = ns,
                            .labels = doc_path(body, "metadata.labels"),
                            .near = doc_path(body, "spec.affinity.podAffinity." REF_REQUIRED),
                            .apart = doc_path(body, "spec.affinity.podAntiAffinity." REF_REQUIRED),
                            .likes = doc_path(body, "spec.affinity.podAffinity." REF_PREFERRED),
                            .dislikes =
                                doc_path(body, "spec.affinity.podAntiAffinity." REF_PREFERRED),
                            .spreads = doc_path(body, "spec.topologySpreadConstraints"),
                            .node = -1};
}

/* --- selectors --- */

static inline bool ref_selects(struct mp selector, struct mp labels)
{
    struct selector *s = NULL;
    if (selector.type != MP_MAP) return false;
    assert_int_equal(selector_from_doc(selector, &s, NULL), 0);
    bool selects = selector_matches(s, labels);
    selector_free(s);
    return selects;
}

/* matchLabelKeys (same: true): both pods have equal values for each of these label keys.
 * mismatchLabelKeys (same: false): they have different values for each. */
static inline bool ref_keys_agree(struct mp keys, struct mp own, struct mp other, bool same)
{
    for (struct mp_iter it = mp_items(keys); mp_iter_next(&it);) {
        struct mp a = mp_get_str(own, mp_str(it.value)), b = mp_get_str(other, mp_str(it.value));
        if (a.type != MP_STR) continue;
        bool equal = b.type == MP_STR && str_eq(a.s, b.s);
        if (equal != same) return false;
    }
    return true;
}

static inline bool ref_namespace_matches(const struct ref_world *w, struct mp term, istr own,
                                         istr other)
{
    struct mp names = mp_get(term, "namespaces"), by = mp_get(term, "namespaceSelector");
    if (!names.count && by.type != MP_MAP) return own == other;
    for (struct mp_iter it = mp_items(names); mp_iter_next(&it);)
        if (str_is(mp_str(it.value), other)) return true;
    struct mp labels = {0};
    for (int i = 0; i < REF_NAMESPACES; i++)
        if (w->namespaces[i] && str_is(object_name(w->namespaces[i]), other))
            labels = object_labels(w->namespaces[i]);
    return ref_selects(by, labels);
}

static inline bool ref_look_at_term(const struct ref_world *w, struct mp term,
                                    const struct ref_pod *own, const struct ref_pod *other)
{
    return ref_namespace_matches(w, term, own->ns, other->ns) &&
           ref_selects(mp_get(term, "labelSelector"), other->labels) &&
           ref_keys_agree(mp_get(term, "matchLabelKeys"), own->labels, other->labels, true) &&
           ref_keys_agree(mp_get(term, "mismatchLabelKeys"), own->labels, other->labels, false);
}

/* Whether a term of `own` is about `other`. */
static inline bool ref_term_matches(const struct ref_world *w, struct mp term,
                                    const struct ref_pod *own, const struct ref_pod *other)
{
    struct ref_match m = {.of = {term.raw.p, own->body, other->body, own->ns, other->ns}};
    uint64_t hash = (uintptr_t)term.raw.p * 31 + (uintptr_t)own->ns;
    hash = (hash * 31 + (uintptr_t)other->body) * 31 + (uintptr_t)other->ns;
    struct ref_match *known = &w->matches[hash * 0x9e3779b97f4a7c15ULL >> 50];
    if (memcmp(&known->of, &m.of, sizeof m.of) != 0) {
        m.yes = ref_look_at_term(w, term, own, other);
        *known = m;
    }
    return known->yes;
}

/* --- domains --- */

static inline struct mp ref_domain(const struct ref_world *w, int node, struct mp rule)
{
    struct mp none = {0};
    if (node < 0 || !w->nodes[node]) return none;
    return mp_get_str(object_labels(w->nodes[node]), mp_str(mp_get(rule, "topologyKey")));
}

static inline bool ref_together(const struct ref_world *w, int a, int b, struct mp rule)
{
    struct mp one = ref_domain(w, a, rule), other = ref_domain(w, b, rule);
    return one.type == MP_STR && other.type == MP_STR && str_eq(one.s, other.s);
}

/* --- affinity --- */

static inline bool ref_matches_all(const struct ref_world *w, struct mp terms,
                                   const struct ref_pod *own, const struct ref_pod *other)
{
    for (struct mp_iter it = mp_items(terms); mp_iter_next(&it);)
        if (!ref_term_matches(w, it.value, own, other)) return false;
    return true;
}

static inline bool ref_near(const struct ref_world *w, const struct ref_pod *pod, int node)
{
    struct mp terms = pod->near;
    bool all = true, any_anywhere = false;
    for (struct mp_iter it = mp_items(terms); mp_iter_next(&it);) {
        if (ref_domain(w, node, it.value).type != MP_STR) return false;
        bool here = false;
        for (unsigned i = 0; i < w->pod_count; i++) {
            const struct ref_pod *other = &w->pods[i];
            if (other->node < 0 || !ref_matches_all(w, terms, pod, other)) continue;
            any_anywhere |= ref_domain(w, other->node, it.value).type == MP_STR;
            here |= ref_together(w, node, other->node, it.value);
        }
        all &= here;
    }
    return all || (!any_anywhere && ref_matches_all(w, terms, pod, pod));
}

static inline bool ref_apart(const struct ref_world *w, const struct ref_pod *pod,
                             const struct ref_pod *other, int here, int there)
{
    for (struct mp_iter it = mp_items(pod->apart); mp_iter_next(&it);)
        if (ref_term_matches(w, it.value, pod, other) && ref_together(w, here, there, it.value))
            return false;
    return true;
}

/* What the preferences of `pod` about `other` are worth if they are this near. */
static inline int64_t ref_liking(const struct ref_world *w, const struct ref_pod *pod,
                                 const struct ref_pod *other, int here, int there)
{
    int64_t sum = 0;
    for (int sign = 1; sign >= -1; sign -= 2)
        for (struct mp_iter it = mp_items(sign > 0 ? pod->likes : pod->dislikes);
             mp_iter_next(&it);) {
            struct mp term = mp_get(it.value, "podAffinityTerm");
            if (ref_term_matches(w, term, pod, other) && ref_together(w, here, there, term))
                sum += sign * mp_i64(mp_get(it.value, "weight"), 0);
        }
    return sum;
}

/* --- topology spread --- */

static inline bool ref_is_hard(struct mp constraint)
{
    return mp_is(mp_get(constraint, "whenUnsatisfiable"), "DoNotSchedule");
}

/* Whether the pods of this node count for a constraint. */
static inline bool ref_counts(const struct ref_world *w, const struct ref_pod *pod, int node,
                              struct mp constraint)
{
    const struct object *o = w->nodes[node];
    if (!o) return false;
    for (struct mp_iter it = mp_items(pod->spreads); mp_iter_next(&it);)
        if (ref_is_hard(it.value) == ref_is_hard(constraint) &&
            ref_domain(w, node, it.value).type != MP_STR)
            return false;
    if (!mp_is(mp_get(constraint, "nodeAffinityPolicy"), "Ignore") &&
        !(affinity_matches_node_selector(doc_path(pod->body, "spec.nodeSelector"), o) &&
          affinity_allows(doc_path(pod->body, "spec.affinity.nodeAffinity"), o)))
        return false;
    struct mp tolerations = doc_path(pod->body, "spec.tolerations");
    if (!mp_is(mp_get(constraint, "nodeTaintsPolicy"), "Honor")) return true;
    if (mp_bool(doc_path(o->body, "spec.unschedulable"), false) &&
        !taints_tolerate_cordon(tolerations))
        return false;
    return taints_first_untolerated(doc_path(o->body, "spec.taints"), tolerations).type == MP_END;
}

/* What a constraint finds, for all nodes. */
struct ref_spread {
    int64_t pods[REF_NODES]; /* that match, in the domain of each node */
    int64_t least;
    unsigned domains;
};

static inline struct ref_spread ref_spread(const struct ref_world *w, const struct ref_pod *pod,
                                           struct mp constraint)
{
    struct ref_spread s = {.least = INT64_MAX};
    int64_t on[REF_NODES] = {0};
    bool counts[REF_NODES];
    for (int n = 0; n < REF_NODES; n++) counts[n] = ref_counts(w, pod, n, constraint);
    for (unsigned i = 0; i < w->pod_count; i++) {
        const struct ref_pod *other = &w->pods[i];
        if (other->node >= 0 && counts[other->node] && !other->leaving)
            on[other->node] += ref_term_matches(w, constraint, pod, other);
    }
    for (int n = 0; n < REF_NODES; n++) {
        bool first = counts[n];
        for (int m = 0; m < REF_NODES; m++) {
            if (!counts[m] || !ref_together(w, n, m, constraint)) continue;
            s.pods[n] += on[m];
            first &= m >= n;
        }
        s.domains += first;
        if (counts[n] && s.pods[n] < s.least) s.least = s.pods[n];
    }
    if (s.domains < mp_i64(mp_get(constraint, "minDomains"), 1)) s.least = 0;
    return s;
}

/* --- all rules --- */

static inline bool ref_allows(const struct ref_world *w, const struct ref_pod *pod, int node)
{
    if (!ref_near(w, pod, node)) return false;
    for (unsigned i = 0; i < w->pod_count; i++) {
        const struct ref_pod *other = &w->pods[i];
        if (other->node < 0) continue;
        if (!ref_apart(w, pod, other, node, other->node)) return false;
        if (!ref_apart(w, other, pod, other->node, node)) return false;
    }
    return true;
}

/* The binary logarithm in 1/16, linear between powers of two. */
static inline int64_t ref_log2(int64_t n)
{
    int64_t whole = 0, power = 1;
    while (2 * power <= n) power *= 2, whole++;
    return 16 * whole + 16 * (n - power) / power;
}

/* Preferences of the pod and about it; smaller is better. */
static inline int64_t ref_cost(const struct ref_world *w, const struct ref_pod *pod, int node)
{
    int64_t cost = 0;
    for (unsigned i = 0; i < w->pod_count; i++) {
        const struct ref_pod *other = &w->pods[i];
        if (other->node < 0) continue;
        cost -= ref_liking(w, pod, other, node, other->node);
        cost -= ref_liking(w, other, pod, other->node, node);
        for (struct mp_iter it = mp_items(other->near); mp_iter_next(&it);)
            cost -= ref_term_matches(w, it.value, other, pod) &&
                    ref_together(w, node, other->node, it.value);
    }
    return cost;
}

/* Both for all nodes: what the best node is chosen by. */
struct ref_answer {
    bool allowed[REF_NODES];
    int64_t cost[REF_NODES]; /* only that of an allowed node has a meaning */
};
static inline void ref_answer(const struct ref_world *w, const struct ref_pod *pod,
                              struct ref_answer *a)
{
    for (int n = 0; n < REF_NODES; n++) {
        a->allowed[n] = w->nodes[n] && ref_allows(w, pod, n);
        a->cost[n] = a->allowed[n] ? ref_cost(w, pod, n) : 0;
    }
    for (struct mp_iter it = mp_items(pod->spreads); mp_iter_next(&it);) {
        struct ref_spread s = ref_spread(w, pod, it.value);
        bool hard = ref_is_hard(it.value), self = ref_term_matches(w, it.value, pod, pod);
        for (int n = 0; n < REF_NODES; n++) {
            bool labeled = ref_domain(w, n, it.value).type == MP_STR;
            int64_t skew = s.pods[n] + self - s.least;
            if (hard)
                a->allowed[n] &= labeled && skew <= mp_i64(mp_get(it.value, "maxSkew"), 0);
            else
                a->cost[n] += labeled ? s.pods[n] * 2 * ref_log2(s.domains + 2) : 1LL << 32;
        }
    }
}

/* --- the choice --- */

/* The index of the best node for a new pod with this body; -1: none. */
static inline int64_t ref_best(const struct ref_world *w, struct placer *p, struct doc *body,
                               istr ns)
{
    const struct pod_view *pod = placer_view(p, ns, body);
    struct ref_pod asking = ref_pod_of(body, ns);
    struct ref_answer answer;
    struct ref_rank best = {{0}};
    int64_t found = -1;
    ref_answer(w, &asking, &answer);
    for (int n = 0; n < REF_NODES; n++) {
        if (!answer.allowed[n]) continue;
        int64_t i = node_table_index(&p->nodes, istr_get(object_name(w->nodes[n])));
        const struct node_row *row = &p->nodes.rows[i];
        if (!fit_allowed(row, pod) || !fit_room(row, pod)) continue;
        struct ref_rank rank = ref_rank(p, pod, (uint32_t)i, answer.cost[n]);
        if (found >= 0 && !ref_ranks_before(p, &rank, (uint32_t)i, &best, (uint32_t)found))
            continue;
        best = rank;
        found = i;
    }
    return found;
}
