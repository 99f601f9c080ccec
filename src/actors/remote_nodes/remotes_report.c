#include "actors/remote_nodes/remotes_internal.h"

#include "base/trace.h"
#include "proto/node/network_providers.h"
#include "proto/object/object_fields.h"

/* The node's next status leads to another attempt. */
static void annotation_decided(struct command *c, const struct result *result)
{
    struct remotes *r = c->data;
    istr name = istr_of(c->name);
    const struct remote *remote = map_get(&r->by_name, &name, sizeof name);
    if (remote && remote->edge && (result->http == 409 || result->http == 429))
        remotes_queue(remote->edge, remote->link, NODE_MESSAGE_RESEND_STATUS);
}

/* Flannel crashes on a Node without annotations, so a node with a plugin gets the one that every kubelet sets. */
static void annotate_for_plugins(struct remotes *r, const struct object *node, istr user)
{
    if (!node || !network_providers_of(node, NULL) ||
        doc_path(node->body, "metadata.annotations").count)
        return;
    struct command *c = command_new(COMMAND_UPDATE, kind_node, NULL, object_name(node), user);
    c->body = edit_field(
        node->body,
        FIELD_MAP("metadata.annotations",
                  FIELD_TEXT("volumes.kubernetes.io/controller-managed-attach-detach", "true")));
    c->revision = node->revision;
    c->data = r;
    c->done = annotation_decided;
    system_send(r->options.system, c);
}

/* Handles the result of a command that was made from a node's report. After a temporary failure, the report is
 * requested again. If the pod no longer exists, the node is sent NODE_MESSAGE_POD_REMOVED. Any other rejection is
 * logged, and its reason is sent to the node. */
static void remotes_reported(struct command *c, const struct result *result)
{
    struct remotes *r = c->data;
    if (result->http < 400 && r->network && c->kind == kind_node)
        annotate_for_plugins(r, result->object, c->who);
    if (result->http < 400) return;
    struct remote *remote = map_get(&r->by_name, &c->node, sizeof c->node);
    if (!remote || !remote->edge) return;
    bool later = result->http == 429 || result->http >= 500;
    bool foreign = c->kind == kind_pod && (result->http == 404 || result->http == 409);
    if (!later && !foreign) {
        if (!rate_limit_take(&remote->refusals, remote->heard_ms)) return;
        struct remote_message *refusal =
            remotes_queue(remote->edge, remote->link, NODE_MESSAGE_HEARTBEAT);
        refusal->text =
            mem_printf("rejected a node's status report for %s: %s", c->name, result->message);
        trace_warn("remotes", "%s: %s", remote->name, refusal->text);
        return;
    }
    struct remote_message *m = remotes_queue(
        remote->edge, remote->link, later ? NODE_MESSAGE_RESEND_STATUS : NODE_MESSAGE_POD_REMOVED);
    if (c->has_uid) m->uid = c->uid;
}

static void remotes_send(struct remotes *r, struct remote *remote, struct command *c)
{
    c->node = remote->name;
    c->data = r;
    c->done = remotes_reported;
    system_send(r->options.system, c);
}

/* History follows the cause of a change back to a user, so a revision that does not exist yet is not recorded. */
static uint64_t report_cause(const struct remotes *r, const struct remote_report *report)
{
    return report->revision <= r->world->revision ? report->revision : 0;
}

static void report_pod(struct remotes *r, struct remote *remote, struct remote_report *report)
{
    enum command_op op =
        report->type == NODE_MESSAGE_POD_STOPPED ? COMMAND_CONFIRM_GONE : COMMAND_STATUS;
    struct command *c = remote_command(remote, op, kind_pod, report->ns, str_of(report->name));
    c->cause = report_cause(r, report);
    c->has_uid = true;
    c->uid = report->uid;
    /* A node reports a stopped pod only once, so the command must be retried if admission rejects it. */
    c->outlasts_refusals = op == COMMAND_CONFIRM_GONE;
    c->status = report->status;
    report->status = NULL;
    remotes_send(r, remote, c);
}

void remotes_report_node(struct remotes *r, struct remote *remote, struct remote_report *report)
{
    if (!report->status) return;
    struct command *c =
        remote_command(remote, COMMAND_STATUS, kind_node, NULL, istr_str(remote->name));
    c->status = rival_mark_status(remote, report->status);
    report->status = NULL;
    remotes_send(r, remote, c);
}

static void report_event(struct remotes *r, struct remote *remote, struct remote_report *report)
{
    /* When an Event recurs, the node sends it again with a higher count. */
    struct str name = str_of(report->name);
    bool known = world_get(r->world, kind_event, report->ns, name) != NULL;
    struct command *c = remote_command(remote, known ? COMMAND_UPDATE : COMMAND_CREATE, kind_event,
                                       report->ns, name);
    c->body = report->body;
    report->body = NULL;
    system_send(r->options.system, c);
}

static void report_usage(struct remotes *r, const struct remote *remote,
                         struct remote_report *report, uint64_t now_ms)
{
    struct host *host = system_host(r->options.system);
    if (!report->usage || !system_leads(r->options.system)) return;
    report->usage->at_ms = host->wall_ms(host);
    report->usage->arrived_ms = now_ms;
    usage_table_put(system_usage(r->options.system), remote->name, report->usage);
    report->usage = NULL;
}

static void report_take(struct remotes *r, struct remote_edge *e, struct remote_report *report,
                        uint64_t now_ms)
{
    struct remote *remote = remote_of(r, report->node);
    if (report->type == NODE_MESSAGE_HELLO) {
        remotes_hello(r, e, report, now_ms);
        if (remote->edge == NULL) return;
    }
    /* The report came from a connection that was replaced or rejected. */
    if (remote->edge != e || remote->link != report->link) return;
    remote->heard_ms = now_ms;
    switch (report->type) {
    case NODE_MESSAGE_HELLO:
    case NODE_MESSAGE_HEARTBEAT:
        report_usage(r, remote, report, now_ms);
        rival_expire(r, remote, now_ms);
        if (remote->owes_rejections) remotes_retry_rejections(r, remote);
        if (r->options.beat) r->options.beat(r->options.beats, remote->name, now_ms);
        break;
    case NODE_MESSAGE_NODE_STATUS:
        remotes_report_node(r, remote, report);
        break;
    case NODE_MESSAGE_POD_STATUS:
    case NODE_MESSAGE_POD_STOPPED:
        report_pod(r, remote, report);
        break;
    case NODE_MESSAGE_EVENT:
        report_event(r, remote, report);
        break;
    case REPORT_CLOSED:
        remotes_disconnected(r, remote);
        remote->left = true;
        break;
    default:
        break;
    }
}

void remotes_report(struct remotes *r, struct remote_edge *e, struct remote_report *reports,
                    size_t count)
{
    struct host *host = system_host(r->options.system);
    uint64_t now_ms = host->monotonic_ms(host);
    bool has_backlog = !list_empty(&r->joining);
    for (size_t i = 0; i < count; i++) {
        report_take(r, e, &reports[i], now_ms);
        if (reports[i].type == REPORT_CLOSED) remote_release(r, remote_of(r, reports[i].node));
        remote_report_free(&reports[i]);
    }
    /* A single node gets its pods together with the welcome. If many join at once, the rest is left to the turns. */
    enum { SYNCED_AT_ONCE = 256 };
    remotes_redirect_some(r);
    for (unsigned i = 0; !has_backlog && i < SYNCED_AT_ONCE && remotes_sync_one(r); i++) continue;
    remotes_flush(r);
}

void remote_report_free(struct remote_report *report)
{
    mem_free(report->name);
    mem_free(report->flaw);
    mem_free(report->agent);
    doc_unref(report->body);
    doc_unref(report->status);
    usage_report_unref(report->usage);
    *report = (struct remote_report){0};
}
