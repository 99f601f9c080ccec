/* Sends Events about the pods of simulated nodes. They look like the kubelet's, but there are none about images,
 * because nothing is pulled. They are rate-limited, so that a flood of pods does not cause a flood of Events. */
#include "node/sim/sim_internal.h"

#include "base/clock.h"
#include "node/pod/pod_event.h"

void sim_send_event(struct sim_pod *pod, struct str container, const char *reason,
                    struct str message)
{
    struct sim *sim = pod->node->sim;
    char uid[UID_TEXT];
    uid_text(&pod->uid, uid);
    struct pod_event event = {.ns = istr_str(pod->ns),
                              .pod = str_of(pod->name),
                              .uid = str_of(uid),
                              .container = container,
                              .host = str_of(pod->node->name),
                              .message = message,
                              .warning = !container.n,
                              .reason = reason,
                              .at_s = clock_wall_s()};
    struct buf buf_auto body = BUF_INIT;
    pod_event_put(&event, &body);
    mem_auto char *name = pod_event_name(&event, sim->events++);
    struct node_message m = {.type = NODE_MESSAGE_EVENT,
                             .ns = event.ns,
                             .name = str_of(name),
                             .body = {body.data, body.len}};
    master_link_send(&pod->node->link, &m);
}

void sim_send_events(struct sim_pod *pod, const char *reason, const char *verb)
{
    struct sim *sim = pod->node->sim;
    mp_each(it, doc_path(pod->body, "spec.containers")) {
        if (!rate_limit_take(&sim->event_rate, uv_now(&sim->loop))) return;
        struct str name = mp_str(mp_get(it.value, "name"));
        mem_auto char *message = mem_printf("%s container %.*s (simulated)", verb, STR_ARGS(name));
        sim_send_event(pod, name, reason, str_of(message));
    }
}
