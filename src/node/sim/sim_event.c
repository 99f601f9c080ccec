/* Sends Events about the pods of simulated nodes. They look like the kubelet's, but there are none about images,
 * because nothing is pulled. They are rate-limited, so that a flood of pods does not cause a flood of Events. */
#include "node/sim/sim_internal.h"

#include "base/clock.h"
#include "node/pod/pod_event.h"

static void send_event(struct sim_pod *pod, struct str container, const char *reason,
                       const char *verb)
{
    struct sim *sim = pod->node->sim;
    char uid[UID_TEXT], message[320];
    uid_text(&pod->uid, uid);
    snprintf(message, sizeof message, "%s container %.*s (simulated)", verb, STR_ARGS(container));
    struct pod_event event = {.ns = istr_str(pod->ns),
                              .pod = str_of(pod->name),
                              .uid = str_of(uid),
                              .container = container,
                              .host = str_of(pod->node->name),
                              .message = str_of(message),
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
    for (struct mp_iter it = mp_items(doc_path(pod->body, "spec.containers")); mp_iter_next(&it);) {
        if (!rate_limit_take(&sim->event_rate, uv_now(&sim->loop))) return;
        send_event(pod, mp_str(mp_get(it.value, "name")), reason, verb);
    }
}
