#include "api/audit/audit_trail.h"

#include "base/mem.h"
#include "base/metric_text.h"

#include <pthread.h>

struct audit_trail {
    pthread_rwlock_t lock; /* Protects `policy`. */
    struct audit_policy *policy;
    struct audit_backend *_Atomic backends;
    atomic_ullong events;
};

struct audit_trail *audit_trail_new(void)
{
    struct audit_trail *t = mem_new(struct audit_trail);
    pthread_rwlock_init(&t->lock, NULL);
    return t;
}

void audit_trail_free(struct audit_trail *t)
{
    if (!t) return;
    audit_policy_free(t->policy);
    pthread_rwlock_destroy(&t->lock);
    mem_free(t);
}

void audit_trail_add(struct audit_trail *t, struct audit_backend *b)
{
    b->next = t->backends;
    t->backends = b;
}

void audit_trail_set_policy(struct audit_trail *t, struct audit_policy *p)
{
    pthread_rwlock_wrlock(&t->lock);
    struct audit_policy *before = t->policy;
    t->policy = p;
    pthread_rwlock_unlock(&t->lock);
    audit_policy_free(before);
}

struct audit_verdict audit_trail_decide(struct audit_trail *t, const struct audit_subject *s)
{
    struct audit_verdict v = {.level = AUDIT_LEVEL_NONE};
    pthread_rwlock_rdlock(&t->lock);
    if (t->policy) v = audit_policy_decide(t->policy, s);
    pthread_rwlock_unlock(&t->lock);
    return v;
}

void audit_trail_send(struct audit_trail *t, struct str line)
{
    atomic_fetch_add_explicit(&t->events, 1, memory_order_relaxed);
    for (struct audit_backend *b = t->backends; b; b = b->next)
        if (!b->is_off) b->take(b, line);
}

void audit_trail_put_metrics(const struct audit_trail *t, struct buf *out)
{
    metric_begin(out, "apiserver_audit_event_total", "counter", "Audit events generated.");
    buf_printf(out, "apiserver_audit_event_total %llu\n", atomic_load(&t->events));
    metric_begin(out, "apiserver_audit_error_total", "counter",
                 "Audit events that were delayed or lost because a backend failed.");
    for (const struct audit_backend *b = t->backends; b; b = b->next)
        buf_printf(out, "apiserver_audit_error_total{plugin=\"%s\"} %llu\n", b->plugin,
                   atomic_load(&b->errors));
}
