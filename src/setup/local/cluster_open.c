#include "setup/local/cluster_open.h"

#include "base/str.h"
#include "setup/local/ports.h"
#include "setup/local/processes.h"

static struct settings_in_use nodes_in_use(const struct processes *p)
{
    struct settings_in_use used = {.sim_nodes = processes_find(p, "sim") != 0};
    for (size_t i = 0; i < p->count; i++) {
        uint64_t k = 0;
        const char *name = p->items[i].name;
        if (name[0] == 'n' && str_to_u64(str_of(name + 1), &k) && k > used.last_node)
            used.last_node = k;
    }
    return used;
}

/* Applies the options to an existing cluster, and checks the ports of the masters that are about to be started. */
static int open_existing(struct cluster_dir *d, const struct settings_given *given,
                         struct error *err)
{
    struct processes p;
    bool changed = false;
    processes_read(d, &p);
    struct settings_in_use used = nodes_in_use(&p);
    int rc = settings_change(&d->settings, given, &used, d->path, &changed, err);
    if (!rc) rc = ports_check(d, &p, err);
    if (!rc && changed) rc = cluster_dir_save(d, err);
    processes_free(&p);
    return rc;
}

/* The ports are checked before the directory is created, because a cluster's port cannot be changed afterwards. */
int cluster_open(struct cluster_dir *d, const char *path, const struct settings_given *given,
                 struct error *err)
{
    int rc = cluster_dir_open(d, path, NULL, err);
    if (rc != E_NOTFOUND) return rc ? rc : open_existing(d, given, err);
    static const struct processes none;
    struct cluster_settings wanted = settings_new(given);
    struct cluster_dir planned = {.path = (char *)path, .settings = wanted};
    rc = ports_check(&planned, &none, err);
    return rc ? rc : cluster_dir_open(d, path, &wanted, err);
}
