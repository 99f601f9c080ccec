#include "api/webhooks/webhook_failures.h"

#include "base/mem.h"

#include <uv.h>

enum { FAILURES_MAX = 1000 };

void webhook_failures_remove(struct webhook_failures *all, struct webhook_failure *f)
{
    map_del(&all->by_key, f->key, strlen(f->key));
    atomic_store(&all->count, all->by_key.count);
    buf_free(&f->settings);
    mem_free(f->key), mem_free(f->object), mem_free(f->name);
    mem_free(f);
}

static struct webhook_failure *failures_add(struct webhook_failures *all, const char *key,
                                            const struct webhook_call_outcome *o)
{
    struct webhook_failure *f = mem_new(struct webhook_failure);
    f->key = mem_strdup(key);
    f->kind = o->kind;
    f->object = mem_strndup(o->object.p, o->object.n);
    f->name = mem_strndup(o->name.p, o->name.n);
    map_put(&all->by_key, f->key, strlen(f->key), f);
    atomic_store(&all->count, all->by_key.count);
    return f;
}

void webhook_failures_note(struct webhook_failures *all, const struct webhook_call_outcome *o)
{
    if (!all || (!o->reason->code && !atomic_load(&all->count))) return;
    mem_auto char *key =
        mem_printf("%s/%.*s/%.*s", o->kind->key, STR_ARGS(o->object), STR_ARGS(o->name));
    pthread_mutex_lock(&all->lock);
    struct webhook_failure *f = map_get(&all->by_key, key, strlen(key));
    if (!f && o->reason->code && all->by_key.count < FAILURES_MAX) f = failures_add(all, key, o);
    if (f && o->reason->code) {
        buf_clear(&f->settings);
        buf_append(&f->settings, o->settings.raw.p, o->settings.raw.n);
        f->reason = *o->reason;
        f->failed_ms = uv_hrtime() / 1000000;
        f->is_unreachable = !o->has_answer && o->reason->code != E_TIMEOUT;
    } else if (f) {
        webhook_failures_remove(all, f);
    }
    pthread_mutex_unlock(&all->lock);
}
