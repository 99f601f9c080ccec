#include "actors/remote_nodes/remotes_walk.h"

#include "actors/remote_nodes/remotes_internal.h"

istr remotes_after(struct remotes *r, istr name)
{
    struct list *next = name ? remote_of(r, name)->known.next : r->all.next;
    return next == &r->all ? NULL : container_of(next, struct remote, known)->name;
}

const char *remotes_agent_address(struct remotes *r, istr name)
{
    const struct remote *remote = remote_of(r, name);
    if (!remote->edge) return NULL;
    return remote->agent ? remote->agent->address : "";
}
