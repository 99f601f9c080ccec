#include "node/link/link_sites.h"

#include "base/clock.h"
#include "base/trace.h"

bool link_sites_trust(struct master_link *l, struct masters_seen *seen,
                      const struct node_message *welcome, char *why, size_t n)
{
    struct masters *m = l->masters;
    struct branch_path offered;
    if (!branch_path_parse(welcome->branch, &offered)) offered = (struct branch_path){0};
    struct site_search *search = m->identity ? node_identity_lock_search(m->identity) : NULL;
    if (search && !seen->branch.origin) seen->branch = search->obeyed;
    /* A leader keeps running during a restore on its own machine, but the restored master then replaces it. */
    if (m->is_trusted) seen->led_ms = m->led_at == istr_of(link_address(l->link)) ? 0 : m->led_ms;
    m->is_trusted = masters_seen_trust(seen, l->name, welcome, why, n);
    m->is_distrusted = !m->is_trusted;
    if (!search) return m->is_trusted;
    site_search_note_welcome(search, &seen->branch,
                             !m->is_trusted &&
                                 branch_path_compare(&seen->branch, &offered) != BRANCH_SAME);
    node_identity_unlock_search(m->identity);
    return m->is_trusted;
}

/* A leader that has closed the connection was running until now. */
void link_sites_note_loss(struct master_link *l, const struct error *why)
{
    struct masters *m = l->masters;
    uint64_t silent_ms = uv_now(m->loop) - l->heard_ms;
    if (why->code == E_CLOSED && silent_ms <= l->heartbeat_ms) silent_ms = 0;
    m->led_ms = clock_wall_ms() - (int64_t)silent_ms;
    m->led_at = istr_of(link_address(l->link));
    if (!m->identity) return;
    node_identity_lock_search(m->identity)->is_connected = false;
    node_identity_unlock_search(m->identity);
}

/* The node's list of masters comes from the new site by now, and begins with that site's masters. */
bool link_sites_move(struct master_link *l)
{
    struct masters *m = l->masters;
    if (!m->identity) return false;
    istr found = node_identity_lock_search(m->identity)->found;
    node_identity_unlock_search(m->identity);
    if (!found) return false;
    trace_warn("node",
               "%s is disconnecting from master %s, because %s reports that another site leads",
               l->name, link_address(l->link), found);
    mem_free(m->leader);
    m->leader = NULL;
    l->turn = 0;
    link_spares_close(l);
    /* The route to the old site says nothing about the new one, so all routes are tried from the start. */
    m->routes = (struct route_history){.failures = KNOWN_MASTERS_MAX};
    link_close(l->link, E_NOTLEADER, "another site leads");
    return true;
}
