/* Tracks the registered DRA drivers, and deletes the ResourceSlices of absent ones. */
#include "node/dra/dra_internal.h"

#include "base/trace.h"
#include "node/api/api_calls.h"
#include "proto/scalar/names.h"

#include <stdio.h>

/* A driver has several plugins during a rolling update, and after one was killed and left its socket behind. */
struct dra_plugin {
    char *socket;
    struct dra_endpoint endpoint;
    struct health_watch *health;
    struct dra_plugin *older;
};

struct dra_driver {
    char *name;
    struct dra_plugin *newest;
    /* The time at which the slices of this absent driver are deleted. It is 0 if the driver is present, and UINT64_MAX
     * once they have been deleted. */
    uint64_t wipe_ms;
};

static bool plugin_offers(const struct plugin_description *plugin, const char *service)
{
    for (size_t i = 0; i < plugin->version_count; i++)
        if (strcmp(plugin->versions[i], service) == 0) return true;
    return false;
}

static const char *newest_service(const struct plugin_description *plugin)
{
    static const char *const services[] = {"v1.DRAPlugin", "v1beta1.DRAPlugin"};
    for (size_t i = 0; i < COUNT_OF(services); i++)
        if (plugin_offers(plugin, services[i])) return services[i];
    return NULL;
}

static int driver_enter(void *ctx, const struct plugin_description *plugin, struct error *err)
{
    struct dra *d = ctx;
    const char *service = newest_service(plugin);
    if (!service)
        return error_set(err, E_INVALID,
                         "it supports neither v1.DRAPlugin nor v1beta1.DRAPlugin: install a "
                         "version for Kubernetes 1.32 or later");
    struct dra_plugin entered = {.endpoint.service = service};
    snprintf(entered.endpoint.path, sizeof entered.endpoint.path, "%s", plugin->endpoint);
    /* The lock makes whoever learns of the first report wait until the plugin can be found. */
    pthread_mutex_lock(&d->drivers_lock);
    if (plugin_offers(plugin, HEALTH_SERVICE) &&
        health_watch_start(&entered.health, &d->options, &entered.endpoint, err) < 0) {
        pthread_mutex_unlock(&d->drivers_lock);
        return E_TOOBIG;
    }
    struct dra_driver *driver = map_get(&d->drivers, plugin->name, strlen(plugin->name));
    if (!driver) {
        driver = mem_new(struct dra_driver);
        driver->name = mem_strdup(plugin->name);
        map_put(&d->drivers, driver->name, strlen(driver->name), driver);
    }
    entered.socket = mem_strdup(plugin->socket);
    entered.older = driver->newest;
    driver->newest = mem_copy(&entered, sizeof entered);
    driver->wipe_ms = 0;
    pthread_mutex_unlock(&d->drivers_lock);
    trace_info("dra", "the driver %s has registered with %s", plugin->name, service);
    d->options.changed(d->options.ctx);
    return 0;
}

static void plugin_release(struct dra_plugin *p)
{
    health_watch_stop(p->health);
    mem_free(p->socket);
    mem_free(p);
}

static void driver_leave(void *ctx, const char *name, const char *socket)
{
    struct dra *d = ctx;
    pthread_mutex_lock(&d->drivers_lock);
    struct dra_driver *driver = map_get(&d->drivers, name, strlen(name));
    struct dra_plugin **at = &driver->newest;
    while (*at && strcmp((*at)->socket, socket) != 0) at = &(*at)->older;
    struct dra_plugin *left = *at;
    if (left) *at = left->older;
    pthread_mutex_unlock(&d->drivers_lock);
    if (left) plugin_release(left);
    trace_info("dra", "the driver %s has unregistered %s", name, socket);
}

struct plugin_handler dra_plugin_handler(struct dra *d)
{
    return (struct plugin_handler){
        .type = "DRAPlugin", .enter = driver_enter, .leave = driver_leave, .ctx = d};
}

static const struct dra_plugin *driver_live_plugin(const struct dra_driver *driver)
{
    const struct dra_plugin *p = driver->newest;
    while (p && !plugin_socket_is_alive(p->endpoint.path)) p = p->older;
    return p;
}

int dra_driver_find(struct dra *d, struct str name, struct dra_endpoint *out, struct error *err)
{
    int rc = 0;
    pthread_mutex_lock(&d->drivers_lock);
    const struct dra_driver *driver = map_get(&d->drivers, name.p, name.n);
    const struct dra_plugin *p = driver ? driver_live_plugin(driver) : NULL;
    if (p)
        *out = p->endpoint;
    else if (driver && driver->newest)
        rc =
            error_set(err, E_BUSY,
                      "the DRA driver %s does not listen at %s: check that its pod runs on node %s",
                      driver->name, driver->newest->endpoint.path, d->options.node);
    else
        rc = error_set(err, E_BUSY,
                       "the DRA driver %.*s is not registered on node %s: check that its pod runs "
                       "there, and mounts plugins_registry of the node's kubelet directory",
                       STR_ARGS(name), d->options.node);
    pthread_mutex_unlock(&d->drivers_lock);
    return rc;
}

void dra_driver_health(struct dra *d, const struct held_device *device, struct device_health *out)
{
    *out = (struct device_health){.health = "Unknown"};
    pthread_mutex_lock(&d->drivers_lock);
    const struct dra_driver *driver = map_get(&d->drivers, device->driver, strlen(device->driver));
    const struct dra_plugin *p = driver ? driver->newest : NULL;
    while (p && !health_watch_find(p->health, device, out)) p = p->older;
    pthread_mutex_unlock(&d->drivers_lock);
}

void dra_expire_health(struct dra *d, uint64_t now_ms)
{
    const struct dra_driver *driver;
    bool changed = false;
    pthread_mutex_lock(&d->drivers_lock);
    for (size_t i = 0; (driver = map_next(&d->drivers, &i));)
        for (const struct dra_plugin *p = driver->newest; p; p = p->older)
            changed |= health_watch_expire(p->health, now_ms);
    pthread_mutex_unlock(&d->drivers_lock);
    if (changed) d->options.changed(d->options.ctx);
}

void dra_drivers_free(struct dra *d)
{
    struct dra_driver *driver;
    for (size_t i = 0; (driver = map_next(&d->drivers, &i));) {
        for (struct dra_plugin *p; (p = driver->newest); plugin_release(p))
            driver->newest = p->older;
        mem_free(driver->name);
        mem_free(driver);
    }
    map_free(&d->drivers);
}

/* --- ResourceSlices --- */

static bool driver_is_overdue(const struct dra_driver *driver, uint64_t now_ms)
{
    return driver->wipe_ms && now_ms >= driver->wipe_ms;
}

/* Notes which drivers are absent. Returns whether one has been for too long. */
static bool drivers_probe(struct dra *d, uint64_t now_ms)
{
    struct dra_driver *driver;
    bool overdue = false;
    pthread_mutex_lock(&d->drivers_lock);
    for (size_t i = 0; (driver = map_next(&d->drivers, &i));) {
        if (driver_live_plugin(driver))
            driver->wipe_ms = 0;
        else if (!driver->wipe_ms)
            driver->wipe_ms = now_ms + DRA_ABSENCE_MS;
        overdue |= driver_is_overdue(driver, now_ms);
    }
    pthread_mutex_unlock(&d->drivers_lock);
    return overdue;
}

/* The slices of drivers that this agent has never seen are deleted only once, after its start. */
static bool slice_is_abandoned(struct dra *d, struct mp slice, uint64_t now_ms)
{
    struct str name = mp_str(mp_path(slice, "spec.driver"));
    if (!name.n || !mp_is(mp_path(slice, "spec.nodeName"), d->options.node)) return false;
    pthread_mutex_lock(&d->drivers_lock);
    const struct dra_driver *driver = map_get(&d->drivers, name.p, name.n);
    bool abandoned = driver ? driver_is_overdue(driver, now_ms) : !d->has_wiped;
    pthread_mutex_unlock(&d->drivers_lock);
    return abandoned;
}

static int slices_delete(struct dra *d, uint64_t now_ms, struct error *err)
{
    buf_auto struct buf list = BUF_INIT;
    mem_auto char *query = mem_printf(
        RESOURCE_API "/resourceslices?fieldSelector=spec.nodeName%%3D%s", d->options.node);
    int rc = api_get(d->options.api, query, &list, err);
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&list), "items"));
         rc == 0 && mp_iter_next(&it);) {
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        if (name_check_dns_subdomain(name) || !slice_is_abandoned(d, it.value, now_ms)) continue;
        mem_auto char *path = mem_printf(RESOURCE_API "/resourceslices/%.*s", STR_ARGS(name));
        rc = api_write(d->options.api, "DELETE", path, (struct str){0}, NULL, err);
        if (rc == 0)
            trace_info("dra", "deleted the ResourceSlice %.*s, because its driver is absent",
                       STR_ARGS(name));
        /* A slice that is already gone is refused too. The next attempt no longer lists it. */
        if (rc < 0) return E_IO;
    }
    return rc;
}

void dra_wipe_slices(struct dra *d, uint64_t now_ms)
{
    struct error err = {0};
    struct dra_driver *driver;
    if (!d->first_wipe_ms) d->first_wipe_ms = now_ms + DRA_ABSENCE_MS;
    bool overdue = drivers_probe(d, now_ms);
    if (!overdue && (d->has_wiped || now_ms < d->first_wipe_ms)) return;
    int rc = slices_delete(d, now_ms, &err);
    /* Masters of an older version refuse the request. They allocate no devices either. */
    if (rc < 0 && (overdue || (rc != E_DENIED && rc != E_NOTFOUND))) {
        if (strcmp(err.text, d->wipe_problem.text) != 0)
            trace_warn("dra", "cannot delete the ResourceSlices of absent drivers: %s", err.text);
        d->wipe_problem = err;
        return;
    }
    d->wipe_problem = (struct error){0};
    d->has_wiped = true;
    pthread_mutex_lock(&d->drivers_lock);
    for (size_t i = 0; (driver = map_next(&d->drivers, &i));)
        if (driver_is_overdue(driver, now_ms)) driver->wipe_ms = UINT64_MAX;
    pthread_mutex_unlock(&d->drivers_lock);
}
