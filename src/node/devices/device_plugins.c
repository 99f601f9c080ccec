/* Loads and saves the ledger, and answers questions about it. */
#include "node/devices/device_plugins_internal.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"

int device_plugins_recover(struct device_plugins *m, struct error *err)
{
    buf_auto struct buf found = BUF_INIT;
    pthread_mutex_lock(&m->storage);
    int rc = m->recovered ? 0 : m->options.read_annotations(m->options.ctx, &found, err);
    pthread_mutex_lock(&m->lock);
    for (struct mp_iter it = mp_items(mp_read_buf(&found)); rc == 0 && mp_iter_next(&it);)
        rc = ledger_read_annotation(&m->ledger, mp_str(it.value), err);
    pthread_mutex_unlock(&m->lock);
    m->recovered = rc == 0;
    pthread_mutex_unlock(&m->storage);
    return rc < 0 ? error_wrap(err, E_IO, "cannot find out which devices containers use") : 0;
}

int device_plugins_save(struct device_plugins *m, struct error *err)
{
    struct buf now = BUF_INIT;
    pthread_mutex_lock(&m->storage);
    pthread_mutex_lock(&m->lock);
    ledger_put_checkpoint(&m->ledger, m->options.boot_id, &now);
    pthread_mutex_unlock(&m->lock);
    bool same = str_eq(buf_str(&now), buf_str(&m->saved));
    int rc = same ? 0 : files_replace(m->options.checkpoint, now.data, now.len, 0600, true, err);
    if (rc < 0) buf_clear(&now);
    buf_free(&m->saved);
    m->saved = now;
    pthread_mutex_unlock(&m->storage);
    return rc < 0 ? error_wrap(err, E_IO, "cannot record the devices of pods") : 0;
}

struct device_plugins *device_plugins_open(const struct device_plugins_options *options)
{
    struct device_plugins *m = mem_new(struct device_plugins);
    buf_auto struct buf bytes = BUF_INIT;
    struct error err = {0};
    m->options = *options;
    pthread_mutex_init(&m->storage, NULL);
    pthread_mutex_init(&m->lock, NULL);
    int rc = files_read_all(options->checkpoint, &bytes, &err);
    if (rc == 0) rc = ledger_read_checkpoint(&m->ledger, options->boot_id, buf_str(&bytes), &err);
    if (rc < 0 && rc != E_NOTFOUND)
        trace_warn("devices", "%s is rebuilt from the running containers: %s", options->checkpoint,
                   err.text);
    /* After a failure, the next pod that needs devices tries again. */
    if (device_plugins_recover(m, &err) < 0 ||
        (m->ledger.holders.count && device_plugins_save(m, &err) < 0))
        trace_warn("devices", "%s", err.text);
    return m;
}

void device_plugins_close(struct device_plugins *m)
{
    plugin_stop_all(m);
    ledger_free(&m->ledger);
    buf_free(&m->saved);
    pthread_mutex_destroy(&m->storage);
    pthread_mutex_destroy(&m->lock);
    mem_free(m);
}

/* A full disk must not keep a pod from ending. An outdated checkpoint only makes the next agent release it again. */
static int source_release(void *manager, const char *uid, struct error *err)
{
    (void)err;
    struct device_plugins *m = manager;
    struct error why = {0};
    pthread_mutex_lock(&m->lock);
    bool held = ledger_release(&m->ledger, uid);
    pthread_mutex_unlock(&m->lock);
    if (!held) return 0;
    if (device_plugins_save(m, &why) < 0) trace_warn("devices", "%s", why.text);
    m->options.changed(m->options.ctx);
    return 0;
}

static bool source_holds(void *manager, const char *uid)
{
    struct device_plugins *m = manager;
    pthread_mutex_lock(&m->lock);
    bool holds = ledger_grants(&m->ledger, uid) != NULL;
    pthread_mutex_unlock(&m->lock);
    return holds;
}

static void source_each_pod(void *manager, void (*fn)(void *arg, struct str uid), void *arg)
{
    struct device_plugins *m = manager;
    const struct device_holder *h;
    pthread_mutex_lock(&m->lock);
    for (size_t i = 0; (h = map_next(&m->ledger.holders, &i));) fn(arg, str_of(h->uid));
    pthread_mutex_unlock(&m->lock);
}

static void source_each_device(void *manager, const struct device_pod *pod, struct mp container,
                               held_device_fn *fn, void *arg)
{
    struct device_plugins *m = manager;
    pthread_mutex_lock(&m->lock);
    for (const struct device_grant *g = ledger_grants(&m->ledger, pod->uid); g; g = g->next) {
        if (g->state == GRANT_RESERVED || !mp_is(mp_get(container, "name"), g->need.container))
            continue;
        for (size_t i = 0; i < g->ids.count; i++) {
            struct held_device d = ledger_describe(&m->ledger, g->need.resource, g->ids.items[i]);
            fn(arg, &d);
        }
    }
    pthread_mutex_unlock(&m->lock);
}

struct device_source device_plugins_source(struct device_plugins *m)
{
    return (struct device_source){.ctx = m,
                                  .prepare = device_plugins_prepare,
                                  .edit = device_plugins_edit,
                                  .release = source_release,
                                  .holds = source_holds,
                                  .each_pod = source_each_pod,
                                  .each_device = source_each_device};
}

void device_plugins_put_amounts(struct device_plugins *m, struct buf *out)
{
    pthread_mutex_lock(&m->lock);
    ledger_put_amounts(&m->ledger, out);
    pthread_mutex_unlock(&m->lock);
}

void device_plugins_each_allocatable(struct device_plugins *m, held_device_fn *fn, void *arg)
{
    pthread_mutex_lock(&m->lock);
    ledger_each_allocatable(&m->ledger, fn, arg);
    pthread_mutex_unlock(&m->lock);
}
