/* What a node reports to its master, in order, like the real agent. */
#include "nodes/kubelet.h"

struct report {
    struct gate_query query;
    struct master_process *process;
    struct kubelet *k;
    uint64_t link;
    struct remote_report what;
};

static void report_on_core(struct gate_query *a, struct system *system)
{
    (void)system;
    struct report *r = container_of(a, struct report, query);
    bool beats = r->what.type == NODE_MESSAGE_HELLO || r->what.type == NODE_MESSAGE_HEARTBEAT;
    if (beats && quorum_status(r->process->core.quorum).leads) nodes_heard(r->process, r->k->name);
    remotes_report(r->process->core.remotes, &r->process->edge, &r->what, 1);
}

static void report_done(struct gate_query *a, int status)
{
    (void)status;
    mem_free(container_of(a, struct report, query));
}

static void kubelet_echo(void *arg)
{
    struct report *r = arg;
    if (r->k->link == r->link) r->k->heard_us = r->k->sim->now_us;
    mem_free(r);
}

static void report_arrives(void *arg)
{
    struct report *r = arg;
    struct sim *s = r->k->sim;
    if (r->what.type == NODE_MESSAGE_HEARTBEAT) {
        struct report *echo = mem_new(struct report);
        echo->k = r->k;
        echo->link = r->link;
        sim_after(s, NULL, random_between(s, 100, 2000), kubelet_echo, echo);
    }
    r->query = (struct gate_query){
        .home = &r->process->home, .on_core = report_on_core, .done = report_done};
    gate_query(&r->process->core.gate.gate, &r->query);
}

struct report *kubelet_report_new(struct kubelet *k, int type)
{
    struct report *r = mem_new(struct report);
    r->process = k->at;
    r->k = k;
    r->link = k->link;
    r->what = (struct remote_report){.type = type, .link = k->link, .node = k->name};
    return r;
}

struct remote_report *kubelet_report_content(struct report *r)
{
    return &r->what;
}

void kubelet_send(struct kubelet *k, struct report *r)
{
    struct sim *s = k->sim;
    uint64_t at = s->now_us + random_between(s, 100, 3000);
    if (at < k->up_at) at = k->up_at;
    k->up_at = at;
    sim_after(s, r->process, at - s->now_us, report_arrives, r);
}

struct doc *kubelet_status(const char *agent)
{
    mem_auto char *text =
        mem_printf("{'addresses':[],'nodeInfo':{'bootID':'boot','machineID':'m','systemUUID':'%s'},"
                   "'allocatable':{'cpu':'4','memory':'8Gi','pods':'12'},"
                   "'capacity':{'cpu':'4','memory':'8Gi','pods':'12'},'conditions':[{"
                   "'lastHeartbeatTime':'2023-11-14T22:13:20Z','lastTransitionTime':"
                   "'2023-11-14T22:13:20Z','message':'ready','reason':'KubeletReady',"
                   "'status':'True','type':'Ready'}]}",
                   agent);
    return sim_doc(text);
}

void kubelet_report_node(struct kubelet *k)
{
    struct report *r = kubelet_report_new(k, NODE_MESSAGE_NODE_STATUS);
    r->what.status = kubelet_status(k->name);
    kubelet_send(k, r);
}

static struct doc *pod_status(const struct kubelet_pod *p)
{
    static const char *const finished[] = {
        [POD_SUCCEEDED] = "{'containerStatuses':[{'name':'c','state':{'terminated':{'exitCode':0}}}"
                          "],'phase':'Succeeded'}",
        [POD_FAILED] = "{'containerStatuses':[{'name':'c','state':{'terminated':{'exitCode':1}}}],"
                       "'phase':'Failed'}"};
    if (p->outcome) return sim_doc(finished[p->outcome]);
    if (p->unready)
        return sim_doc("{'conditions':[{'lastTransitionTime':'2023-11-14T22:13:20Z','status':"
                       "'False','type':'Ready'}],'phase':'Running','podIP':'10.0.0.1'}");
    return sim_doc("{'conditions':[{'lastTransitionTime':'2023-11-14T22:13:20Z','status':'True',"
                   "'type':'Ready'}],'phase':'Running','podIP':'10.0.0.1'}");
}

void kubelet_report_pod(struct kubelet *k, const struct kubelet_pod *p, bool gone)
{
    if (!k->at || !k->welcomed) return;
    struct report *r =
        kubelet_report_new(k, gone ? NODE_MESSAGE_POD_STOPPED : NODE_MESSAGE_POD_STATUS);
    r->what.ns = p->ns;
    r->what.name = mem_strdup(p->name);
    r->what.uid = p->uid;
    r->what.revision = p->revision;
    if (!gone) r->what.status = pod_status(p);
    kubelet_send(k, r);
}
