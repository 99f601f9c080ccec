/* Compares the allocator with a search that tries every combination, while pods and slices come and go at random. Both
 * must choose exactly the same devices. */
#include "kube/devices/inventory_helper.h"

enum { SEEDS = 400 };
enum { DEVICES = 8, CLAIMS = 2, REQUESTS = 4, RULES = 3, STEPS = 12, ROOM = 4, PICKS = 32 };

struct model_device {
    unsigned kind, values[2]; /* A value of 0 means that the attribute is missing. */
    unsigned draws[2];
    bool is_shared, is_tainted;
};

struct model_option {
    unsigned kinds, count, amount; /* A count of 0 means all, and an amount of 0 the whole. */
    bool is_admin, tolerates;
};

struct model_pick {
    unsigned request, option, device, amount;
    bool is_admin, is_share;
};

struct model_pod {
    struct model_pick picks[PICKS];
    unsigned count;
    struct buf allocations[CLAIMS];
};

struct model {
    uint64_t random;
    unsigned features;
    struct model_device devices[DEVICES];
    struct model_option options[REQUESTS][2];
    unsigned option_counts[REQUESTS], request_count, second_claim;
    struct model_rule {
        unsigned claim, options, attribute; /* `options` has two bits for each request. */
        bool is_distinct;
    } rules[RULES];
    struct model_pod pods[STEPS], next;
};

enum feature { SHARES, COUNTERS, TAINTS, ADMIN, EVERY, MISSING, CONSTRAINTS, FEATURES };

static unsigned below(struct model *m, unsigned n)
{
    m->random = m->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(m->random >> 33) % n;
}

/* Each seed uses only some features, because with all of them hardly any devices are alike. */
static bool sometimes(struct model *m, enum feature feature, unsigned one_in)
{
    return (m->features >> feature & 1) && !below(m, one_in);
}

static void invent_device(struct model *m, unsigned index, struct buf *out)
{
    struct model_device *d = &m->devices[index];
    d->kind = below(m, 3);
    d->is_shared = sometimes(m, SHARES, 2);
    d->is_tainted = sometimes(m, TAINTS, 6);
    separate(out);
    buf_printf(out, "{'name':'g%u','capacity':{'m':{'value':'%d'}},'attributes':{'kind':{'int':%u}",
               index, ROOM, d->kind);
    for (unsigned i = 0; i < 2; i++) {
        d->values[i] = sometimes(m, MISSING, 8) ? 0 : 1 + below(m, 2 + 2 * i);
        if (d->values[i])
            buf_printf(out, ",'%sa%u':{'int':%u}", index % 2 ? "d/" : "", i, d->values[i]);
    }
    buf_puts(out, "},'consumesCounters':[{'counterSet':'s','counters':{");
    for (unsigned i = 0; i < 2; i++) {
        d->draws[i] = sometimes(m, COUNTERS, 2) ? 1 + below(m, 3) : 0;
        if (!d->draws[i]) continue;
        separate(out);
        buf_printf(out, "'c%u':{'value':'%u'}", i, d->draws[i]);
    }
    buf_printf(out, "}}],'allowMultipleAllocations':%s,'taints':[{'key':'t','effect':'%s'}]}",
               d->is_shared ? "true" : "false", d->is_tainted ? "NoExecute" : "None");
}

static void invent_slice(struct model *m, struct fixture *f, unsigned half)
{
    buf_auto struct buf spec = BUF_INIT;
    buf_printf(&spec, POOL("p", 0, 3) "%s'devices':[", below(m, 2) ? ON_NODE : "'allNodes':true,");
    for (unsigned i = 0; i < DEVICES / 2; i++) invent_device(m, half * DEVICES / 2 + i, &spec);
    buf_putc(&spec, ']');
    put_slice(f, half ? "b" : "a", spec.data);
}

static void invent_option(struct model *m, struct model_option *o, bool is_exact, struct buf *out)
{
    o->kinds = below(m, 2) ? 7 : 1 + below(m, 7);
    o->count = sometimes(m, EVERY, 8) ? 0 : 1 + below(m, 7) / 3;
    o->amount = m->features >> SHARES & 1 ? below(m, ROOM) : 0;
    o->is_admin = is_exact && sometimes(m, ADMIN, 4);
    o->tolerates = sometimes(m, TAINTS, 2);
    buf_printf(
        out, "'deviceClassName':'c'," SELECTOR("%u / [1,2,4][device.attributes.d.kind] %% 2 == 1"),
        o->kinds);
    buf_printf(out, ",'allocationMode':'%s','count':%u", o->count ? "ExactCount" : "All", o->count);
    if (o->amount) buf_printf(out, ",'capacity':{'requests':{'m':'%u'}}", o->amount);
    if (o->is_admin) buf_puts(out, ",'adminAccess':true");
    if (o->tolerates) buf_puts(out, ",'tolerations':[{'operator':'Exists'}]");
}

static void invent_request(struct model *m, unsigned r, struct buf *out)
{
    bool is_exact = below(m, 3);
    m->option_counts[r] = is_exact ? 1 : 2;
    separate(out);
    buf_printf(out, "{'name':'r%u',%s", r,
               is_exact ? "'exactly':{" : "'firstAvailable':[{'name':'o0',");
    invent_option(m, &m->options[r][0], is_exact, out);
    if (!is_exact) {
        buf_puts(out, "},{'name':'o1',");
        invent_option(m, &m->options[r][1], false, out);
    }
    buf_puts(out, is_exact ? "}}" : "}]}");
}

static unsigned claim_of(const struct model *m, unsigned request)
{
    return request >= m->second_claim;
}

static void invent_rule(struct model *m, struct model_rule *rule, struct buf *claims)
{
    *rule = (struct model_rule){.claim = below(m, CLAIMS)};
    if (!sometimes(m, CONSTRAINTS, 2)) return;
    struct buf *out = &claims[rule->claim];
    rule->attribute = below(m, 2);
    rule->is_distinct = below(m, 2);
    separate(out);
    buf_printf(out, "{'%sAttribute':'d/a%u','requests':[", rule->is_distinct ? "distinct" : "match",
               rule->attribute);
    for (unsigned r = 0; r < m->request_count; r++) {
        if (claim_of(m, r) != rule->claim || below(m, 2)) continue;
        unsigned options = m->option_counts[r] == 1 ? 3 : 1 + below(m, 3);
        rule->options |= options << 2 * r;
        separate(out);
        buf_printf(out, "'r%u%s'", r, options == 3 ? "" : options == 1 ? "/o0" : "/o1");
    }
    if (!rule->options) rule->options = ~0u;
    buf_puts(out, "]}");
}

static void invent_claims(struct model *m, struct buf *claims)
{
    m->request_count = 1 + below(m, REQUESTS);
    m->second_claim = below(m, REQUESTS + 1);
    for (unsigned c = 0; c < CLAIMS; c++) buf_puts(&claims[c], "'requests':[");
    for (unsigned r = 0; r < m->request_count; r++) invent_request(m, r, &claims[claim_of(m, r)]);
    for (unsigned c = 0; c < CLAIMS; c++) buf_puts(&claims[c], "],'constraints':[");
    for (unsigned i = 0; i < RULES; i++) invent_rule(m, &m->rules[i], claims);
    for (unsigned c = 0; c < CLAIMS; c++) buf_putc(&claims[c], ']');
}

struct model_usage {
    unsigned amounts[DEVICES];
    bool is_blocked[DEVICES];
};

static struct model_usage usage_of(const struct model *m, bool with_next)
{
    struct model_usage u = {0};
    for (unsigned i = 0; i < STEPS + (unsigned)with_next; i++) {
        const struct model_pod *pod = i < STEPS ? &m->pods[i] : &m->next;
        for (const struct model_pick *p = pod->picks; p < pod->picks + pod->count; p++) {
            if (p->is_admin) continue;
            u.amounts[p->device] += p->amount;
            u.is_blocked[p->device] |= !p->is_share || !m->devices[p->device].is_shared;
        }
    }
    return u;
}

static bool rule_covers(const struct model *m, const struct model_rule *rule,
                        const struct model_pick *p)
{
    return claim_of(m, p->request) == rule->claim &&
           (rule->options >> (2 * p->request + p->option) & 1);
}

static bool rules_allow(const struct model *m, const struct model_pick *p)
{
    for (const struct model_rule *rule = m->rules; rule < m->rules + RULES; rule++) {
        unsigned value = m->devices[p->device].values[rule->attribute];
        if (!rule_covers(m, rule, p)) continue;
        if (!value) return false;
        for (const struct model_pick *q = m->next.picks; q < m->next.picks + m->next.count; q++)
            if (rule_covers(m, rule, q) &&
                rule->is_distinct == (m->devices[q->device].values[rule->attribute] == value))
                return false;
    }
    return true;
}

static bool pick_is_allowed(const struct model *m, const struct model_pick *p)
{
    const struct model_device *d = &m->devices[p->device];
    if ((d->is_tainted && !m->options[p->request][p->option].tolerates) || !rules_allow(m, p))
        return false;
    for (const struct model_pick *q = m->next.picks; q < m->next.picks + m->next.count; q++)
        if (q->device == p->device && !d->is_shared &&
            (!p->is_admin || claim_of(m, q->request) == claim_of(m, p->request)))
            return false;
    if (p->is_admin) return true;
    struct model_usage u = usage_of(m, true);
    for (unsigned c = 0; c < 2 && !u.amounts[p->device]; c++) {
        unsigned sum = d->draws[c];
        for (unsigned i = 0; i < DEVICES; i++) sum += u.amounts[i] ? m->devices[i].draws[c] : 0;
        if (d->draws[c] && sum > ROOM) return false;
    }
    return !u.is_blocked[p->device] && u.amounts[p->device] + p->amount <= ROOM;
}

static bool solve_request(struct model *m, unsigned request);

/* Tries to take the device, and then to leave it. */
static bool solve_device(struct model *m, unsigned request, unsigned option, unsigned device,
                         unsigned taken)
{
    const struct model_option *o = &m->options[request][option];
    if (o->count ? taken == o->count : taken && device == DEVICES)
        return solve_request(m, request + 1);
    if (device == DEVICES) return false;
    const struct model_pick p = {request,     option,
                                 device,      o->amount ? o->amount : ROOM,
                                 o->is_admin, m->devices[device].is_shared};
    bool matches = o->kinds >> m->devices[device].kind & 1;
    if (matches && !o->count && !o->is_admin) {
        struct model_usage u = usage_of(m, false);
        matches = u.is_blocked[device] || u.amounts[device] + p.amount <= ROOM;
    }
    if (matches && pick_is_allowed(m, &p)) {
        m->next.picks[m->next.count++] = p;
        if (solve_device(m, request, option, device + 1, taken + 1)) return true;
        m->next.count--;
    }
    return (o->count || !matches) && solve_device(m, request, option, device + 1, taken);
}

static bool solve_request(struct model *m, unsigned request)
{
    if (request == m->request_count) return true;
    for (unsigned option = 0; option < m->option_counts[request]; option++)
        if (solve_device(m, request, option, 0, 0)) return true;
    return false;
}

static void compare_pod(struct model *m, struct fixture *f, unsigned seed)
{
    struct buf claims[CLAIMS] = {0};
    buf_auto struct buf want = BUF_INIT;
    invent_claims(m, claims);
    m->next.count = 0;
    bool fits = solve_request(m, 0);
    buf_puts(&want, "");
    for (const struct model_pick *p = m->next.picks; p < m->next.picks + m->next.count; p++) {
        const char *option = m->option_counts[p->request] == 1 ? "" : p->option ? "/o1" : "/o0";
        buf_printf(&want, "%sr%u%s=g%u", want.len ? " " : "", p->request, option, p->device);
    }
    const char *got = allocate_all(f, (const char *[]){claims[0].data, claims[1].data}, CLAIMS);
    if (fits ? strcmp(got, want.data) != 0 : f->outcome.verdict == DEVICES_FIT || !*got)
        fail_msg("seed %u\n got  %s\n want %s\n%s\n%s", seed, got, want.data, claims[0].data,
                 claims[1].data);
    for (unsigned c = 0; c < CLAIMS; c++) buf_free(&claims[c]);
}

static void pod_start(struct model *m, struct fixture *f, struct model_pod *pod)
{
    *pod = m->next;
    for (unsigned c = 0; c < CLAIMS; c++) {
        mp_put(&pod->allocations[c], doc_mp(&f->allocations[c]));
        device_inventory_occupy(f->inv, doc_mp(&pod->allocations[c]));
    }
}

static void pod_end(struct fixture *f, struct model_pod *pod)
{
    for (unsigned c = 0; c < CLAIMS; c++) {
        device_inventory_release(f->inv, doc_mp(&pod->allocations[c]));
        buf_free(&pod->allocations[c]);
    }
    pod->count = 0;
}

static void the_first_solution_is_found(void **state)
{
    struct fixture *f = *state;
    unsigned seen[DEVICE_VERDICTS] = {0};
    put_slice(f, "counters",
              POOL("p", 0, 3) ON_NODE
              "'sharedCounters':[{'name':'s','counters':{'c0':{'value':'4'},'c1':{'value':'4'}}}]");
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct model m = {.random = seed};
        m.features = below(&m, 1 << FEATURES);
        invent_slice(&m, f, 1);
        invent_slice(&m, f, 0);
        for (unsigned step = 0; step < STEPS; step++) {
            compare_pod(&m, f, seed);
            seen[f->outcome.verdict]++;
            if (m.next.count && !below(&m, 3)) pod_start(&m, f, &m.pods[step]);
            if (!below(&m, 5)) invent_slice(&m, f, below(&m, 2));
            pod_end(f, &m.pods[below(&m, step + 1)]);
        }
        for (unsigned step = 0; step < STEPS; step++) pod_end(f, &m.pods[step]);
    }
    assert_true(seen[DEVICES_FIT] > SEEDS && seen[DEVICES_CONFLICT] && seen[DEVICES_CONSTRAINT]);
    assert_true(seen[DEVICES_NO_COUNTERS] && seen[DEVICES_NO_CAPACITY] && seen[DEVICES_TAINTED]);
    assert_int_equal(seen[DEVICES_TOO_COMPLEX] + seen[DEVICES_SELECTOR_FAILED], 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {FIXTURE_TEST(the_first_solution_is_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
