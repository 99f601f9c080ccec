/* Discovers CSI drivers. Each socket under ROOT/plugins_registry is queried for its identity on a separate thread. A
 * driver stays registered as long as its socket exists, and registers again when the socket is re-created. DRA
 * drivers and some device plugins use the same directory, and are passed on to their handlers (plugin_handler.h). */
#include "node/csi/csi_internal.h"

#include "base/clock.h"
#include "base/trace.h"
#include "node/api/api_calls.h"
#include "node/host/dial.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

#include <ctype.h>
#include <dirent.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PLUGINS_MAX = 256,
    DEPTH_MAX = 4,
    SEGMENTS_MAX = 64,
    REGISTER_BACKOFF_MAX_MS = 30 * 1000,
    DIAL_MS = 1000
};

/* --- validating the responses of plugins --- */

/* Converts a version such as "1.2.3" or "v1.2" to a number. Returns 0 if this agent does not support the version. */
static uint64_t version_of(const char *text)
{
    struct str rest = str_of(text + (*text == 'v')), part;
    uint64_t parts[3] = {0};
    for (unsigned i = 0; i < 3 && str_split(&rest, '.', &part); i++)
        if (!str_to_u64(part, &parts[i]) || parts[i] > UINT16_MAX) break;
    return parts[0] == 1 ? 1ULL << 32 | (parts[1] & UINT16_MAX) << 16 | (parts[2] & UINT16_MAX) : 0;
}

static bool driver_name_is_valid(const char *name)
{
    char lower[64];
    size_t n = strlen(name);
    if (n >= sizeof lower) return false;
    for (size_t i = 0; i < n; i++) lower[i] = (char)tolower((unsigned char)name[i]);
    return !name_check_dns_subdomain((struct str){lower, n});
}

/* Validates the name and the endpoint, which all types of plugin have. */
static int plugin_identify(const Csi__PluginInfo *info, const char *socket, struct csi_driver *out,
                           struct error *err)
{
    const char *endpoint = info->endpoint[0] ? info->endpoint : socket;
    if (!driver_name_is_valid(info->name))
        return error_set(err, E_INVALID, "its name is not a domain name of up to 63 characters");
    snprintf(out->name, sizeof out->name, "%s", info->name);
    if (strncmp(endpoint, "unix://", strlen("unix://")) == 0) endpoint += strlen("unix://");
    if (endpoint[0] != '/' || strlen(endpoint) >= sizeof out->endpoint ||
        !str_is_utf8(str_of(endpoint)))
        return error_set(err, E_INVALID, "its endpoint is not an absolute path of up to 107 bytes");
    snprintf(out->endpoint, sizeof out->endpoint, "%s", endpoint);
    return 0;
}

int csi_driver_from_plugin(const Csi__PluginInfo *info, const char *socket, struct csi_driver *out,
                           struct error *err)
{
    if (strcmp(info->type, "CSIPlugin") != 0)
        return error_set(err, E_UNSUPPORTED, "it is not a CSI driver");
    int rc = plugin_identify(info, socket, out, err);
    if (rc < 0) return rc;
    out->version = 0;
    for (size_t i = 0; i < info->n_versions; i++)
        if (version_of(info->versions[i]) > out->version)
            out->version = version_of(info->versions[i]);
    return out->version ? 0 : error_set(err, E_INVALID, "it does not support CSI version 1");
}

static int segment_order(const void *a, const void *b)
{
    return strcmp((*(Csi__Entry *const *)a)->key, (*(Csi__Entry *const *)b)->key);
}

int csi_driver_from_node(const Csi__NodeInfo *info, struct csi_driver *d, struct doc **topology,
                         struct error *err)
{
    struct str id = str_of(info->node_id);
    size_t count = info->topology ? info->topology->n_segments : 0;
    Csi__Entry *sorted[SEGMENTS_MAX];
    if (!id.n || id.n >= sizeof d->node_id || !str_is_utf8(id))
        return error_set(err, E_INVALID, "its node ID is not a string of 1 to 256 bytes");
    if (info->most_volumes < 0) return error_set(err, E_INVALID, "its volume limit is negative");
    if (count > SEGMENTS_MAX) return error_set(err, E_INVALID, "its topology has too many labels");
    for (size_t i = 0; i < count; i++) sorted[i] = info->topology->segments[i];
    qsort(sorted, count, sizeof(Csi__Entry *), segment_order);
    record_list_auto struct record_list labels = {0};
    for (size_t i = 0; i < count; i++) {
        if (name_check_qualified(str_of(sorted[i]->key)) ||
            name_check_label_value(str_of(sorted[i]->value)) ||
            (i && segment_order(&sorted[i - 1], &sorted[i]) == 0))
            return error_set(err, E_INVALID,
                             "its topology has a segment that is not a valid label");
        record_list_add_pair(&labels, str_of(sorted[i]->key), FIELD_TEXT(NULL, sorted[i]->value));
    }
    snprintf(d->node_id, sizeof d->node_id, "%s", info->node_id);
    d->most_volumes = info->most_volumes > INT32_MAX ? INT32_MAX : info->most_volumes;
    *topology = RECORD_DOC(FIELD_PAIRS(&labels));
    return 0;
}

/* --- calling plugins, without the lock --- */

static uint64_t socket_made_ns(const struct stat *st)
{
    return (uint64_t)st->st_mtim.tv_sec * 1000000000 + (uint64_t)st->st_mtim.tv_nsec;
}

/* A successor may have answered at the path. The next scan would unregister it, and then register it again. */
static bool plugin_is_replaced(const struct csi_plugin *p)
{
    struct stat st;
    return stat(p->path, &st) < 0 || p->inode != st.st_ino || p->made_ns != socket_made_ns(&st);
}

static int plugin_hand_over(struct csi_plugin *p, const struct plugin_handler *handler,
                            const Csi__PluginInfo *info, struct error *err)
{
    if (plugin_is_replaced(p)) return error_set(err, E_GONE, "its socket was replaced");
    pthread_mutex_lock(&p->csi->lock);
    int rc = p->gone ? error_set(err, E_GONE, "its socket was removed") : 0;
    if (rc == 0 && !handler->validates) rc = plugin_identify(info, p->path, &p->driver, err);
    const struct plugin_description plugin = {.socket = p->path,
                                              .name = info->name,
                                              .endpoint = handler->validates ? info->endpoint
                                                                             : p->driver.endpoint,
                                              .versions = info->versions,
                                              .version_count = info->n_versions};
    if (rc == 0) rc = handler->enter(handler->ctx, &plugin, err);
    if (rc == 0) p->handler = handler;
    pthread_mutex_unlock(&p->csi->lock);
    return rc;
}

static const struct plugin_handler *handler_of(const struct csi *c, const char *type)
{
    for (size_t i = 0; i < COUNT_OF(c->options.other_plugins); i++) {
        const struct plugin_handler *handler = &c->options.other_plugins[i];
        if (handler->type && strcmp(handler->type, type) == 0) return handler;
    }
    return NULL;
}

static int ask_plugin(struct csi_plugin *p, struct csi_driver *d, struct error *err)
{
    Csi__PluginInfo *info = NULL;
    struct csi_call call = {.method = CSI_GET_INFO, .endpoint = p->path};
    int rc = csi_call(p->csi, &call, &info, err);
    const struct plugin_handler *handler = rc == 0 ? handler_of(p->csi, info->type) : NULL;
    if (rc == 0)
        rc = handler ? plugin_hand_over(p, handler, info, err)
                     : csi_driver_from_plugin(info, p->path, d, err);
    csi_answer_free(info);
    return rc;
}

static int ask_node_info(const struct csi *c, struct csi_driver *d, struct doc **topology,
                         struct error *err)
{
    Csi__NodeInfo *info = NULL;
    struct csi_call call = {.method = CSI_NODE_INFO, .endpoint = d->endpoint};
    int rc = csi_call(c, &call, &info, err);
    if (rc == 0) rc = csi_driver_from_node(info, d, topology, err);
    csi_answer_free(info);
    return rc;
}

static int ask_abilities(const struct csi *c, struct csi_driver *d, struct error *err)
{
    Csi__Abilities *all = NULL;
    struct csi_call call = {.method = CSI_NODE_ABILITIES, .endpoint = d->endpoint};
    int rc = csi_call(c, &call, &all, err);
    for (size_t i = 0; rc == 0 && i < all->n_abilities; i++) {
        const Csi__Number *ability = all->abilities[i]->call;
        if (ability && (uint32_t)ability->value < 32) d->abilities |= 1U << ability->value;
    }
    csi_answer_free(all);
    return rc;
}

static void plugin_notify(const struct csi_plugin *p, const struct error *refusal)
{
    Csi__RegistrationStatus status = CSI__REGISTRATION_STATUS__INIT;
    struct csi_call call = {.method = CSI_NOTIFY, .endpoint = p->path, .request = &status};
    status.registered = !refusal->code;
    status.error = (char *)refusal->text;
    /* An error is ignored, because the driver works without its registrar. */
    (void)csi_call(p->csi, &call, NULL, NULL);
}

/* --- the registered drivers; the caller holds the lock --- */

static void plugin_unregister(struct csi_plugin *p)
{
    if (!p->registered) return;
    trace_info("csi", "the driver %s has unregistered", p->driver.name);
    map_del(&p->csi->drivers, p->driver.name, strlen(p->driver.name));
    p->registered = false;
    p->due_ms = 0;
    p->csi->announce_ms = 0;
}

static void plugin_free(struct csi_plugin *p)
{
    doc_unref(p->topology);
    mem_free(p->path);
    mem_free(p);
}

static void plugin_drop(struct csi_plugin *p)
{
    if (p->handler && p->handler->leave)
        p->handler->leave(p->handler->ctx, p->driver.name, p->path);
    plugin_unregister(p);
    map_del(&p->csi->plugins, p->path, strlen(p->path));
    p->gone = true;
    if (!p->busy) plugin_free(p);
}

bool plugin_socket_is_alive(const char *path)
{
    struct patience patience = patience_of(DIAL_MS, 0);
    int fd = -1;
    if (dial(path, &patience, &fd, NULL) < 0) return false;
    close(fd);
    return true;
}

static int plugin_enter(struct csi_plugin *p, struct error *err)
{
    struct csi *c = p->csi;
    struct csi_plugin *other = map_get(&c->drivers, p->driver.name, strlen(p->driver.name));
    if (p->gone) return error_set(err, E_GONE, "its socket was removed");
    if (other && other->driver.version >= p->driver.version && plugin_socket_is_alive(other->path))
        return error_set(err, E_EXISTS, "%s has registered this name already", other->path);
    if (other) plugin_unregister(other);
    map_put(&c->drivers, p->driver.name, strlen(p->driver.name), p);
    p->registered = true;
    c->announce_ms = 0;
    trace_info("csi", "the driver %s has registered", p->driver.name);
    csi_uses_retry(c, p->driver.name);
    return 0;
}

static void plugin_finish(struct csi_plugin *p, uint64_t due_ms)
{
    struct csi *c = p->csi;
    pthread_mutex_lock(&c->lock);
    p->busy = false;
    p->due_ms = due_ms;
    if (p->gone) plugin_free(p);
    pthread_mutex_unlock(&c->lock);
}

/* --- the threads --- */

static void plugin_register(void *arg)
{
    struct csi_plugin *p = arg;
    struct csi *c = p->csi;
    struct csi_driver d = {0};
    struct doc *topology = NULL;
    struct error err = {0};
    int rc = ask_plugin(p, &d, &err);
    if (p->handler) {
        plugin_notify(p, &err);
        plugin_finish(p, UINT64_MAX);
        return;
    }
    bool answers = rc == 0 || rc == E_INVALID, foreign = rc == E_UNSUPPORTED;
    if (rc == 0) rc = ask_node_info(c, &d, &topology, &err);
    if (rc == 0) rc = ask_abilities(c, &d, &err);
    /* Of the errors in labeling the Node, only conflicting or forbidden labels prevent the registration. Even if the
     * masters are unreachable, the driver can unmount volumes, and the labels are written later. */
    if (rc == 0 && csi_node_label(c, doc_root(topology), &err) == E_EXISTS) rc = E_EXISTS;
    pthread_mutex_lock(&c->lock);
    p->driver = d;
    doc_unref(p->topology);
    p->topology = topology;
    if (rc == 0) rc = plugin_enter(p, &err);
    if (rc == 0) err = (struct error){0};
    if (rc < 0 && !foreign && !c->stopping && strcmp(err.text, p->problem.text) != 0)
        trace_warn("csi", "the plugin at %s cannot register: %s", p->path, err.text);
    p->problem = err;
    /* If the socket was replaced, a different registrar listens there and must not get this result. */
    answers &= !p->gone;
    uint64_t due_ms = rc == 0   ? clock_now_ms() + c->times.expand_ms
                      : foreign ? UINT64_MAX
                                : csi_back_off(c, &p->backoff_ms, REGISTER_BACKOFF_MAX_MS);
    pthread_mutex_unlock(&c->lock);
    if (answers) plugin_notify(p, &err);
    plugin_finish(p, due_ms);
}

/* Queries the driver's volume limit again, if its CSIDriver sets nodeAllocatableUpdatePeriodSeconds. */
static void plugin_renew(void *arg)
{
    struct csi_plugin *p = arg;
    struct csi *c = p->csi;
    pthread_mutex_lock(&c->lock);
    struct csi_driver d = p->driver;
    pthread_mutex_unlock(&c->lock);
    struct doc *topology = NULL;
    struct buf buf_auto settings = BUF_INIT;
    mem_auto char *path = mem_printf("/apis/storage.k8s.io/v1/csidrivers/%s", d.name);
    (void)api_get(c->options.api, path, &settings, NULL);
    struct mp period = mp_path(mp_read_buf(&settings), "spec.nodeAllocatableUpdatePeriodSeconds");
    int64_t period_s = mp_i64(period, 0);
    bool renews = period_s > 0 && period_s <= INT32_MAX;
    if (renews && ask_node_info(c, &d, &topology, NULL) == 0) {
        pthread_mutex_lock(&c->lock);
        if (p->driver.most_volumes != d.most_volumes) c->announce_ms = 0;
        p->driver.most_volumes = d.most_volumes;
        pthread_mutex_unlock(&c->lock);
    }
    doc_unref(topology);
    plugin_finish(p, clock_now_ms() + (renews ? (uint64_t)period_s * 1000 : c->times.republish_ms));
}

void csi_registry_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms)
{
    struct csi_plugin *p;
    for (size_t i = 0; (p = map_next(&c->plugins, &i));) {
        if (p->busy) continue;
        if (now_ms < p->due_ms)
            csi_due_by(next_ms, p->due_ms);
        else
            p->busy = csi_spawn(c, p->registered ? plugin_renew : plugin_register, p);
    }
}

/* --- sockets --- */

static void socket_found(struct csi *c, const char *path, const struct stat *st)
{
    uint64_t made_ns = socket_made_ns(st);
    pthread_mutex_lock(&c->lock);
    struct csi_plugin *p = map_get(&c->plugins, path, strlen(path));
    if (p && (p->inode != st->st_ino || p->made_ns != made_ns)) {
        plugin_drop(p);
        p = NULL;
    }
    if (!p && c->plugins.count < PLUGINS_MAX) {
        p = mem_new(struct csi_plugin);
        *p = (struct csi_plugin){
            .csi = c, .path = mem_strdup(path), .inode = st->st_ino, .made_ns = made_ns};
        p->found_ms = clock_now_ms();
        map_put(&c->plugins, p->path, strlen(path), p);
    }
    if (p) p->seen = true;
    pthread_mutex_unlock(&c->lock);
}

static void scan_directory(struct csi *c, const char *dir, unsigned depth)
{
    DIR *d = opendir(dir);
    for (struct dirent *entry; d && (entry = readdir(d));) {
        struct stat st;
        mem_auto char *path = mem_printf("%s/%s", dir, entry->d_name);
        if (entry->d_name[0] == '.' || stat(path, &st) < 0) continue;
        if (S_ISSOCK(st.st_mode)) socket_found(c, path, &st);
        if (S_ISDIR(st.st_mode) && depth < DEPTH_MAX) scan_directory(c, path, depth + 1);
    }
    if (d) closedir(d);
}

void csi_registry_scan(struct csi *c)
{
    mem_auto char *dir = mem_printf("%s/plugins_registry", c->options.root);
    struct csi_plugin *p;
    scan_directory(c, dir, 0);
    pthread_mutex_lock(&c->lock);
    for (size_t i = 0; (p = map_next(&c->plugins, &i));) {
        if (p->seen)
            p->seen = false;
        else
            plugin_drop(p);
    }
    pthread_mutex_unlock(&c->lock);
}

void csi_registry_explain(const struct csi *c, const char *driver, struct error *why)
{
    const struct csi_plugin *p;
    for (size_t i = 0; (p = map_next(&c->plugins, &i));) {
        if (!p->problem.code || strcmp(p->driver.name, driver) != 0) continue;
        error_set(why, E_BUSY, "waiting for the CSI driver %s, which cannot register: %s", driver,
                  p->problem.text);
        return;
    }
    error_set(why, E_BUSY,
              "waiting for the CSI driver %s, which is not registered on node %s: check that its "
              "pod runs there, and has its socket in %s/plugins_registry",
              driver, c->options.node, c->options.root);
}

void csi_registry_free(struct csi *c)
{
    struct csi_plugin *p;
    for (size_t i = 0; (p = map_next(&c->plugins, &i));) plugin_free(p);
    map_free(&c->plugins);
    map_free(&c->drivers);
}
