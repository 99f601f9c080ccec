/* What admission guarantees for new objects, calculated here independently: no new object exceeds
 * a quota, the containers of a pod in a namespace with a limit range have limits, and a pod with a
 * priority class has its priority. At the end the status of each quota shows the real use.
 *
 * A command may be decided before the previous entry is applied, so a rule binds from the second
 * entry after its own. */
#include "sim.h"

#include <stdlib.h>

/* "250m" or "3", in thousandths. The clients write no other forms. */
static int64_t milli_of(struct mp quantity)
{
    char text[24];
    struct str q = mp_str(quantity);
    snprintf(text, sizeof text, "%.*s", (int)q.n, q.n ? q.p : "");
    char *end;
    int64_t n = strtoll(text, &end, 10);
    return *end == 'm' ? n : n * 1000;
}

static int64_t pod_cpu(const struct object *pod, const char *which)
{
    int64_t sum = 0;
    for (struct mp_iter it = mp_items(doc_path(pod->body, "spec.containers")); mp_iter_next(&it);)
        sum += milli_of(mp_get(mp_get(mp_get(it.value, "resources"), which), "cpu"));
    return sum;
}

enum measured { OF_PODS, OF_REQUESTS, OF_LIMITS, OF_LEASES, MEASURED };
static const char *const lines[] = {"pods", "requests.cpu", "limits.cpu",
                                    "count/leases.coordination.k8s.io"};

static bool is_over(const struct object *pod)
{
    struct str phase = mp_str(status_path(pod->status, "phase"));
    return str_is(phase, "Succeeded") || str_is(phase, "Failed");
}

/* A deleted pod stops counting after twice its grace period, which some master's clock must have shown. */
static bool may_be_overdue(const struct sim *s, const struct object *pod)
{
    int64_t latest_ms = SIM_WALL_MS + (int64_t)(s->now_us / MS) + s->wall_ahead_max_ms;
    return pod->deleted_s && (s->clocks_jump || latest_ms / 1000 >= pod->deleted_s + pod->grace_s);
}

static int64_t used_of(const struct sim *s, struct world *w, istr ns, enum measured what,
                       bool with_overdue)
{
    const struct kind *kind = what == OF_LEASES ? kind_lease : kind_pod;
    int64_t sum = 0;
    for (struct actor *a = world_first(w, kind, ns); a; a = world_next(a, ns)) {
        if (what == OF_LEASES)
            sum += 1000;
        else if (!is_over(a->object) && (with_overdue || !may_be_overdue(s, a->object)))
            sum += what == OF_PODS       ? 1000
                   : what == OF_REQUESTS ? pod_cpu(a->object, "requests")
                                         : pod_cpu(a->object, "limits");
    }
    return sum;
}

static bool is_rule(const struct kind *k)
{
    return k == kind_quota || k == kind_limitrange || k == kind_priorityclass;
}

/* Had this rule been applied when the current entry was decided? */
static bool rule_binds(struct sim *s, const struct object *rule)
{
    return s->counts.entries > object_history_of(s, rule)->binding_since + 1;
}

static void check_quotas(struct sim *s, struct world *w, const struct object *o)
{
    istr ns = o->id->ns;
    for (struct actor *a = world_first(w, kind_quota, ns); a; a = world_next(a, ns))
        for (unsigned i = 0; i < MEASURED && rule_binds(s, a->object); i++) {
            struct mp hard = mp_get(doc_path(a->object->body, "spec.hard"), lines[i]);
            if ((o->id->kind == kind_lease) != (i == OF_LEASES) || hard.type == MP_END) continue;
            int64_t used = used_of(s, w, ns, (enum measured)i, false);
            if (lie_now(s, LIE_QUOTA_OVER)) used += milli_of(hard) + 1;
            if (used > milli_of(hard))
                sim_fail(s, "%s %s/%s exceeds quota %s: %s is %lld m of %lld m", o->id->kind->key,
                         ns, o->id->name, a->name, lines[i], (long long)used,
                         (long long)milli_of(hard));
        }
}

static void check_limits(struct sim *s, struct world *w, const struct object *pod)
{
    static const char *const which[] = {"requests", "limits"};
    istr ns = pod->id->ns;
    struct actor *range = world_first(w, kind_limitrange, ns);
    if (!range || !rule_binds(s, range->object)) return;
    struct mp max = mp_path(mp_at(doc_path(range->object->body, "spec.limits"), 0), "max.cpu");
    for (struct mp_iter it = mp_items(doc_path(pod->body, "spec.containers")); mp_iter_next(&it);)
        for (unsigned i = 0; i < 2; i++) {
            struct mp cpu = mp_get(mp_get(mp_get(it.value, "resources"), which[i]), "cpu");
            if (cpu.type == MP_END || milli_of(cpu) > milli_of(max) || lie_now(s, LIE_LIMIT_BARE))
                sim_fail(s, "pod %s/%s was made with %s of %lld m against limit range %s", ns,
                         pod->id->name, which[i], (long long)milli_of(cpu), range->name);
        }
}

/* The class may be deleted and created again with another value; existing pods keep theirs. */
static void check_priority(struct sim *s, struct world *w, const struct object *pod)
{
    struct str named = mp_str(doc_path(pod->body, "spec.priorityClassName"));
    struct object *class = named.n ? world_get(w, kind_priorityclass, NULL, named) : NULL;
    if (!class || !rule_binds(s, class)) return;
    int64_t has = mp_i64(doc_path(pod->body, "spec.priority"), -1),
            value = mp_i64(doc_path(class->body, "value"), 0);
    if (s->lie == LIE_PRIORITY_OTHER) value++;
    if (has != value)
        sim_fail(s, "pod %s/%s has priority %lld, its class %s has %lld", pod->id->ns,
                 pod->id->name, (long long)has, class->id->name, (long long)value);
}

void quotas_check(struct master_process *proc, const struct change *c)
{
    struct sim *s = proc->m->sim;
    const struct object *o = c->after ? c->after : c->before;
    bool same = c->before && c->after && c->before->body == c->after->body;
    if (is_rule(o->id->kind) && !same) object_history_of(s, o)->binding_since = s->counts.entries;
    if (c->before || !o->id->ns || (o->id->kind != kind_pod && o->id->kind != kind_lease)) return;
    check_quotas(s, proc->core.world, o);
    if (o->id->kind == kind_lease) return;
    check_limits(s, proc->core.world, o);
    check_priority(s, proc->core.world, o);
}

const char *quota_status_wrong(struct sim *s, struct world *w)
{
    static char why[200];
    for (struct actor *a = world_first(w, kind_quota, NULL); a; a = world_next(a, NULL))
        for (unsigned i = 0; i < MEASURED; i++) {
            struct mp hard = mp_get(doc_path(a->object->body, "spec.hard"), lines[i]);
            if (hard.type == MP_END) continue;
            int64_t used = used_of(s, w, a->ns, (enum measured)i, true),
                    least = used_of(s, w, a->ns, (enum measured)i, false),
                    reported = milli_of(mp_get(status_path(a->object->status, "used"), lines[i])),
                    limit = milli_of(mp_get(status_path(a->object->status, "hard"), lines[i]));
            if (least <= reported && reported <= used && limit == milli_of(hard) &&
                s->lie != LIE_QUOTA_TOLD)
                continue;
            snprintf(why, sizeof why, "quota %s/%s shows %s %lld m, the real use is %lld m", a->ns,
                     a->name, lines[i], (long long)reported, (long long)used);
            return why;
        }
    return NULL;
}
