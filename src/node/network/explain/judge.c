#include "node/network/explain/judge.h"

static void members_changed(void *ctx, const struct group *g, const struct group_member *m,
                            bool added)
{
    (void)ctx, (void)g, (void)m, (void)added;
}

void judge_init(struct judge *j, struct view *v)
{
    *j = (struct judge){.view = v, .groups = {.view = v, .changed = members_changed}};
}

void judge_free(struct judge *j)
{
    groups_free(&j->groups);
}

static bool group_holds(struct judge *j, struct str key, struct ip ip, uint8_t protocol,
                        uint16_t port)
{
    struct group_member wanted;
    memset(&wanted, 0, sizeof wanted); /* The padding bytes are part of the map key. */
    wanted.place.ip = ip;
    wanted.place.protocol = protocol;
    wanted.place.port = port;
    return map_get(&groups_need(&j->groups, key)->members, &wanted.place, sizeof wanted.place);
}

static bool peer_is(struct judge *j, const struct policy_peer *p, struct ip ip)
{
    if (p->key.n) return group_holds(j, p->key, ip, 0, 0);
    for (unsigned i = 0; i < p->except_count; i++)
        if (ip_range_contains(p->except[i], ip)) return false;
    return ip_range_contains(p->range, ip);
}

static bool port_is(struct judge *j, const struct policy_port *p, const struct judged_connection *c)
{
    struct buf buf_auto key = BUF_INIT;
    if (p->protocol != c->protocol) return false;
    if (!p->name) return !p->first || (c->port >= p->first && c->port <= p->last);
    group_key_port(p->name, p->protocol, &key);
    return group_holds(j, buf_str(&key), c->to, c->protocol, c->port);
}

static bool rule_allows(struct judge *j, const struct policy_rule *r, enum policy_direction d,
                        const struct judged_connection *c)
{
    bool peer = !r->peer_count, port = !r->port_count;
    for (unsigned i = 0; !peer && i < r->peer_count; i++)
        peer = peer_is(j, &r->peers[i], d == INGRESS ? c->from : c->to);
    for (unsigned i = 0; peer && !port && i < r->port_count; i++)
        port = port_is(j, &r->ports[i], c);
    return peer && port;
}

static enum verdict policy_says(struct judge *j, const struct view_policy *policy,
                                const struct view_pod *pod, enum policy_direction d,
                                const struct judged_connection *c)
{
    struct policy_spec *s = policy_spec_new(istr_str(policy->ns), doc_root(policy->spec));
    enum verdict verdict = VERDICT_OPEN;
    if (s->isolates[d] && selector_matches(s->pods, doc_root(pod->labels))) {
        verdict = VERDICT_DENIED;
        for (unsigned i = 0; i < s->rule_counts[d]; i++)
            if (rule_allows(j, &s->rules[d][i], d, c)) verdict = VERDICT_ALLOWED;
    }
    policy_spec_free(s);
    return verdict;
}

struct judgement judge_decide(struct judge *j, const struct view_pod *pod, enum policy_direction d,
                              const struct judged_connection *c)
{
    struct judgement all = {VERDICT_OPEN, NULL, NULL};
    struct view_policy *policy;
    for (size_t i = 0;
         all.verdict != VERDICT_ALLOWED && (policy = view_next_policy(j->view, &i));) {
        if (policy->ns != pod->ns) continue;
        enum verdict verdict = policy_says(j, policy, pod, d, c);
        if (verdict != VERDICT_OPEN) all = (struct judgement){verdict, policy->ns, policy->name};
    }
    return all;
}
