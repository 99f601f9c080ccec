#include "node/agent/agent_dra.h"

#include "base/clock.h"
#include "node/agent/agent_devices.h"
#include "node/dra/dra.h"
#include "node/runtime/runtime_devices.h"

struct agent_dra {
    struct dra *dra;
    uv_work_t work;
    bool wiping;
};

static void dra_on_change(void *agent)
{
    agent_devices_changed(agent);
}

int agent_dra_open(struct agent *a, struct error *err)
{
    const struct dra_options options = {
        .dir = a->dir, .node = a->options.name, .api = a->api, .changed = dra_on_change, .ctx = a};
    a->dra = mem_new(struct agent_dra);
    a->dra->work.data = a;
    int rc = dra_open(&a->dra->dra, &options, err);
    if (rc == 0)
        device_sources_add(runtime_device_sources(a->runtime), dra_device_source(a->dra->dra));
    return rc;
}

struct plugin_handler agent_dra_handler(const struct agent *a)
{
    return dra_plugin_handler(a->dra->dra);
}

static void dra_wipe_run(uv_work_t *work)
{
    const struct agent *a = work->data;
    dra_expire_health(a->dra->dra, clock_now_ms());
    dra_wipe_slices(a->dra->dra, clock_now_ms());
}

static void dra_wipe_done(uv_work_t *work, int status)
{
    (void)status;
    struct agent *a = work->data;
    a->dra->wiping = false;
    a->jobs--;
}

void agent_dra_wipe_slices(struct agent *a)
{
    if (a->dra->wiping || !a->link.welcomed || a->distrust[0]) return;
    a->dra->wiping = true;
    a->jobs++;
    uv_queue_work(&a->loop, &a->dra->work, dra_wipe_run, dra_wipe_done);
}

void agent_dra_close(struct agent *a)
{
    if (a->dra) dra_close(a->dra->dra);
    mem_free(a->dra);
}
