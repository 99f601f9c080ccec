/* Loads the addresses and credentials that all master links of a process share. */
#include "node/link/master_link.h"

#include <stdio.h>

void masters_learn(struct masters *m)
{
    if (!m->identity) return;
    if (!m->known) m->known = mem_new(struct known_addresses);
    node_identity_masters(m->identity, &m->known->masters);
    m->addresses = m->known->list;
    m->address_count = m->known->masters.count;
    for (unsigned i = 0; i < m->address_count; i++) m->known->list[i] = m->known->masters.node[i];
    m->known->list[m->address_count] = NULL;
}

static void masters_read_boot_id(char *out, size_t n)
{
    out[0] = '\0';
    FILE *f = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (!f) return;
    if (fgets(out, (int)n, f)) out[strcspn(out, "\n")] = '\0';
    (void)fclose(f);
}

static int masters_init_certified(struct masters *m, const struct masters_access *a,
                                  struct error *err)
{
    const struct node_identity_files files = {a->name, a->certificate_file, a->ca_file,
                                              a->masters_file};
    if (!a->certificate_file || !a->masters_file || m->address_count || a->token || a->token_file)
        return error_set(err, E_INVALID,
                         "--certificate and --masters-file must be used together, and instead of "
                         "--master and a token");
    int rc = tls_config_load(&m->tls, files.certificate, files.certificate, files.ca,
                             TLS_PEER_REQUIRED, err);
    mem_auto struct known_masters *listed = mem_new(struct known_masters);
    if (!rc)
        rc = m->loop ? node_identity_start(&m->identity, &files, m->tls, err)
                     : known_masters_load(listed, files.masters, err);
    masters_learn(m);
    return rc;
}

int masters_init(struct masters *m, uv_loop_t *loop, const struct masters_access *access,
                 struct error *err)
{
    const char *const *addresses = access->addresses;
    *m = (struct masters){.loop = loop, .addresses = addresses, .window = MASTERS_WINDOW_MIN};
    list_init(&m->waiting);
    list_init(&m->waiting_spares);
    list_init(&m->tunnel_dials);
    while (addresses && addresses[m->address_count]) m->address_count++;
    masters_read_boot_id(m->boot, sizeof m->boot);
    if (access->certificate_file || access->masters_file)
        return masters_init_certified(m, access, err);
    if (m->address_count == 0)
        return error_set(err, E_INVALID, "give the address of a master (--master)");
    int rc = node_token_open(&m->token, access->token, access->token_file, err);
    return rc ? rc : tls_config_client(&m->tls, access->ca_file, err);
}

void masters_free(struct masters *m)
{
    node_identity_stop(m->identity);
    mem_free(m->known);
    link_pool_free(m->pool);
    if (m->tls) tls_config_free(m->tls);
    mem_free(m->leader);
    buf_free(&m->frame);
    *m = (struct masters){0};
}

bool masters_need_shared_address(const struct masters *m)
{
    const char *relay = m->path.route.relay;
    return relay[0] && !master_routes_is_own_address(&m->known->masters, relay);
}
