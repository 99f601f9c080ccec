/* Rejects pods on behalf of agents that predate node features. Such a pod has bypassed the scheduler, or its node's
 * agent has been rolled back. */
#include "actors/remote_nodes/remotes_internal.h"
#include "proto/node/node_features.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"

static void rejection_decided(struct command *c, const struct result *result)
{
    struct remotes *r = c->data;
    struct remote *remote = map_get(&r->by_name, &c->node, sizeof c->node);
    if (remote && result->http >= 400) remote->owes_rejections = true;
}

bool remotes_reject_pod(struct remotes *r, struct remote *remote, const struct object *pod)
{
    /* An agent starts neither a finished nor a deleted pod, and it has to confirm the deletion. */
    if (!remote->ignores_features || pod->deleted_s || pod_is_finished(pod)) return false;
    uint32_t needed = node_features_needed(doc_path(pod->body, "spec"));
    if (!needed) return false;
    mem_auto char *why = node_features_explain(needed);
    mem_auto char *message = mem_printf("Pod was rejected: %s", why);
    struct command *c =
        command_new(COMMAND_STATUS, kind_pod, pod->id->ns, object_name(pod), remote_user(remote));
    c->status =
        RECORD_DOC(FIELD_TEXT("message", message), FIELD_TEXT("phase", "Failed"),
                   OMIT_EMPTY(FIELD_VALUE("qosClass", status_path(pod->status, "qosClass"))),
                   FIELD_TEXT("reason", POD_FEATURE_UNSUPPORTED));
    c->has_uid = true;
    c->uid = pod->id->uid;
    c->node = remote->name;
    c->data = r;
    c->done = rejection_decided;
    system_send(r->options.system, c);
    return true;
}

void remotes_retry_rejections(struct remotes *r, struct remote *remote)
{
    struct ident *id;
    remote->owes_rejections = false;
    for (size_t i = 0; (id = map_next(&remote->pods, &i));) {
        const struct object *pod = remotes_pod(r, id);
        if (pod) (void)remotes_reject_pod(r, remote, pod);
    }
}
