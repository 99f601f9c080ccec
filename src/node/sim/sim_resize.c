/* In-place resize on simulated nodes. A resize takes effect immediately if the node has enough capacity, and stays
 * pending otherwise. */
#include "node/sim/sim_internal.h"

#include "base/clock.h"
#include "node/link/node_doc.h"

struct mp sim_pod_allocated(const struct sim_pod *pod)
{
    return doc_path(pod->resize ? pod->resize->allocated : pod->body, "spec");
}

static struct allocation sim_node_offer(const struct sim_node *node)
{
    const struct simnodes_options *o = &node->sim->options;
    const struct node_info info = {
        .cpu = o->cpu, .memory = o->memory, .reserved = node->sim->reserved};
    if (!node->like)
        return allocation_of_node(str_of(node_allocatable(&info, RESERVED_CPU)),
                                  str_of(node_allocatable(&info, RESERVED_MEMORY)));
    struct mp allocatable = mp_path(*node->like, "status.allocatable");
    return allocation_of_node(mp_str(mp_get(allocatable, "cpu")),
                              mp_str(mp_get(allocatable, "memory")));
}

void sim_resize_forget(struct sim_pod *pod)
{
    if (!pod->resize) return;
    pod->node->pending_resizes--;
    doc_unref(pod->resize->allocated);
    mem_free(pod->resize);
    pod->resize = NULL;
}

bool sim_resize_try(struct sim_pod *pod)
{
    struct resize_request request = {.allocated = sim_pod_allocated(pod),
                                     .desired = doc_path(pod->body, "spec"),
                                     .node = sim_node_offer(pod->node)};
    const struct sim_pod *other;
    for (size_t i = 0; (other = map_next(&pod->node->pods, &i));)
        if (other == pod ||
            (other->state != SIM_EXITED && other->state != SIM_ENDED && other->state != SIM_GONE))
            allocation_add_pod(&request.used, sim_pod_allocated(other));
    if (!allocation_admits(&request, clock_wall_s(), &pod->resize->pending)) return false;
    sim_resize_forget(pod);
    return true;
}

bool sim_resize_follow(struct sim_pod *pod, struct doc *before)
{
    if (!pod->resize) {
        if (!resize_changes_pod(doc_path(pod->body, "spec"), doc_path(before, "spec")))
            return false;
        pod->resize = mem_new(struct sim_resize);
        pod->resize->allocated = doc_ref(before);
        pod->node->pending_resizes++;
    }
    return sim_resize_try(pod);
}
