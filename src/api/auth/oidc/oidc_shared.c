#include "api/auth/oidc/oidc_shared.h"

#include "base/mem.h"

#include <pthread.h>

struct oidc_shared {
    atomic_uint algorithms;
    pthread_mutex_t lock; /* The lock protects the remaining fields. */
    struct authentication_config *config;
    const void *reporter;
    struct buf problems;
};

struct oidc_shared *oidc_shared_new(void)
{
    struct oidc_shared *s = mem_new(struct oidc_shared);
    pthread_mutex_init(&s->lock, NULL);
    return s;
}

unsigned oidc_shared_algorithms(const struct oidc_shared *s)
{
    return s->algorithms;
}

void oidc_shared_set_config(struct oidc_shared *s, struct authentication_config *config,
                            unsigned algorithms)
{
    pthread_mutex_lock(&s->lock);
    struct authentication_config *old = s->config;
    s->config = config;
    s->algorithms = algorithms;
    pthread_mutex_unlock(&s->lock);
    authentication_config_unref(old);
}

struct authentication_config *oidc_shared_config(struct oidc_shared *s)
{
    pthread_mutex_lock(&s->lock);
    struct authentication_config *config = authentication_config_ref(s->config);
    pthread_mutex_unlock(&s->lock);
    return config;
}

void oidc_shared_set_problems(struct oidc_shared *s, const void *reporter, struct str lines)
{
    pthread_mutex_lock(&s->lock);
    if (!s->reporter) s->reporter = reporter;
    if (s->reporter == reporter) {
        buf_clear(&s->problems);
        buf_printf(&s->problems, "%.*s", STR_ARGS(lines));
    }
    pthread_mutex_unlock(&s->lock);
}

void oidc_shared_put_problems(struct oidc_shared *s, struct buf *lines)
{
    pthread_mutex_lock(&s->lock);
    buf_printf(lines, "%.*s", STR_ARGS(buf_str(&s->problems)));
    pthread_mutex_unlock(&s->lock);
}
