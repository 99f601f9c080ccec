#include "actors/remote_nodes/remotes_walk.h"

#include "actors/remote_nodes/remotes_internal.h"

#include <stdlib.h>

istr remotes_after(struct remotes *r, istr name)
{
    const struct remote *last = map_get(&r->by_name, &name, sizeof name);
    struct list *next = last ? last->known.next : r->all.next;
    return next == &r->all ? NULL : container_of(next, struct remote, known)->name;
}

const char *remotes_agent_address(struct remotes *r, istr name)
{
    const struct remote *remote = map_get(&r->by_name, &name, sizeof name);
    if (!remote || !remote->edge) return NULL;
    return remote->agent ? remote->agent->address : "";
}

static int listed_pod_order(const void *left, const void *right)
{
    const struct object *a = *(struct object *const *)left, *b = *(struct object *const *)right;
    return a->id->ns == b->id->ns ? str_cmp(object_name(a), object_name(b))
                                  : strcmp(a->id->ns, b->id->ns);
}

bool remotes_list_pods(struct world *w, struct str node, istr ns, struct object ***pods,
                       size_t *count)
{
    struct remotes *r = remotes_of(w);
    if (!r) return false;
    istr name = istr_find(node);
    const struct remote *remote = map_get(&r->by_name, &name, sizeof name);
    struct ident *id;
    *pods = mem_alloc((remote ? remote->pods.count + 1 : 1) * sizeof(struct object *));
    *count = 0;
    for (size_t i = 0; remote && (id = map_next(&remote->pods, &i));) {
        struct object *pod = !ns || id->ns == ns ? remotes_pod(r, id) : NULL;
        if (pod) (*pods)[(*count)++] = object_ref(pod);
    }
    qsort(*pods, *count, sizeof(struct object *), listed_pod_order);
    return true;
}
