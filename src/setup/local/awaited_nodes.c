#include "setup/local/awaited_nodes.h"

void awaited_nodes_put_path(const struct cluster_settings *s, struct buf *out)
{
    buf_puts(out, "/api/v1/nodes");
    if (s->sim_nodes <= AWAITED_SIMULATED_MAX) return;
    buf_puts(out, "?labelSelector=kubernetes.io/hostname%20in%20(sim-0");
    for (unsigned i = 1; i < AWAITED_SIMULATED_MAX; i++) buf_printf(out, ",sim-%u", i);
    for (unsigned k = 1; k <= s->nodes; k++) buf_printf(out, ",n%u", k);
    buf_putc(out, ')');
}
