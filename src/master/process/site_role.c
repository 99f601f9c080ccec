/* Gives the master process the role that its site file demands: that of a voter, or of a standby master. */
#include "master/process/master_internal.h"

#include "base/trace.h"
#include "master/keys/key_transfer.h"

#include <inttypes.h>
#include <stdio.h>

/* A master that changes its role waits only briefly for running requests, because no site takes writes meanwhile. */
enum { RESTART_PATIENCE_MS = 500 };

static struct master *master_of(struct core *core)
{
    return container_of(core, struct master, core);
}

static void role_restart(struct core *core)
{
    struct master *m = master_of(core);
    trace_info("core", "restarting in the new role");
    m->changes_role = master_begin_stop(m, RESTART_PATIENCE_MS);
}

static int role_put_keys(struct core *core, struct buf *packed, struct error *err)
{
    return key_transfer_put(&master_of(core)->keys, packed, err);
}

static int role_take_keys(struct core *core, struct mp keys, struct error *err)
{
    struct master *m = master_of(core);
    const struct master_options *o = &m->options;
    const struct key_files files = {o->ca_file, o->ca_key_file, o->account_key_file,
                                    o->seal_key_file};
    int rc = key_transfer_save(&files, keys, err);
    if (!rc) rc = keyring_reload(&m->keys, err);
    if (!rc) trace_info("core", "installed the keys of the leading site");
    return rc;
}

static void role_describe_ports(struct core *core, struct site_fitness *out)
{
    site_ports_describe(master_of(core)->site_ports, out);
}

/* Once a master has followed, its ID and its peers come from its directory, and only its own addresses from the
 * options. */
static void role_adjust_options(struct master *m, uint64_t id)
{
    struct core_options *o = &m->options.core;
    uint64_t own = quorum_slot_of(o->id, o->server_count) - 1;
    bool follows = m->site.start.file.follows;
    m->own_server = (struct quorum_server){1, o->servers[own].address};
    o->servers = &m->own_server;
    o->node_addresses += own;
    o->server_count = 1;
    o->id = follows ? 1 : id;
    o->joins = !follows;
    snprintf(m->name, sizeof m->name, "m%" PRIu64, id);
    o->name = follows ? "follower" : m->name;
}

static void role_open_lost(struct master *m)
{
    const struct site_loss *loss = &m->site.start.file.loss;
    if (!loss->branch) return;
    m->lost.dir = site_loss_path(m->options.dir, loss);
    m->lost.after_revision = loss->after_revision;
    store_open(&m->lost.store, &(struct store_options){.dir = m->lost.dir, .read_only = true},
               NULL);
}

int site_role_open(struct master *m, struct error *err)
{
    const struct master_options *o = &m->options;
    struct store_identity identity = {.server_id = o->core.id};
    snprintf(identity.cluster, sizeof identity.cluster, "%s", o->core.cluster);
    site_client_init(&m->site_client, m->loop, m->peer_tls);
    m->site.net = &m->site_client.net;
    m->site.dir = o->dir;
    m->site.restart = role_restart;
    m->site.describe_ports = role_describe_ports;
    m->site.put_keys = o->manages_keys ? role_put_keys : NULL;
    m->site.take_keys = o->manages_keys ? role_take_keys : NULL;
    int rc = site_start(m->store, o->dir, &identity, &m->host, true, &m->site.start, err);
    if (rc) return rc;
    if (m->site.start.file.follows || m->site.start.file.id)
        role_adjust_options(m, identity.server_id);
    role_open_lost(m);
    return 0;
}
