/* More pods than devices come and go, and their claims change, while leaders crash or are cut off with allocations in
 * flight. checks/device_rules.c judges every entry. At the end, every device must still be usable. */
#include "faults/scenario.h"

#include "proto/object/object_fields.h"
#include "proto/object/pod_claims.h"

enum { DEVICE_PODS = 16, SHARED_CLAIMS = 2, POOL_DEVICES = 2, DEVICE_ROUNDS = 6 };

#define ONE_DEVICE                                                                                 \
    "{'devices':{'requests':[{'name':'r','exactly':{'deviceClassName':'gpu','allocationMode':'"    \
    "ExactCount','count':1}}]}}"

static void device_answer_ignore(struct command *c, const struct result *r)
{
    (void)c, (void)r;
}

static void device_client_send(struct master_process *proc, enum command_op op,
                               const struct kind *kind, const char *name, struct doc *body,
                               uint64_t revision)
{
    struct command *c = command_new(op, kind, kind->namespaced ? istr_of("default") : NULL,
                                    str_of(name), istr_of("trainer"));
    c->body = body;
    c->revision = revision;
    c->done = device_answer_ignore;
    gate_command(&proc->core.gate.gate, c, &proc->home);
}

static void device_client_create(struct master_process *proc, const struct kind *kind,
                                 const char *name, const char *spec)
{
    mem_auto char *text = mem_printf("{'metadata':{},'spec':%s}", spec);
    device_client_send(proc, COMMAND_CREATE, kind, name, sim_doc(text), 0);
}

/* Each node has a pool, and one more pool is reachable from all nodes. */
static void devices_publish(void *arg)
{
    struct master_process *proc = arg;
    device_client_create(proc, kind_deviceclass, "gpu", "{}");
    device_client_create(proc, kind_resourceclaimtemplate, "one", "{'spec':" ONE_DEVICE "}");
    for (unsigned i = 0; i <= proc->m->sim->node_count; i++) {
        mem_auto char *pool = mem_printf("n%u", i);
        mem_auto char *where =
            i ? mem_printf("'nodeName':'%s'", pool) : mem_strdup("'allNodes':true");
        mem_auto char *spec =
            mem_printf("{'driver':'gpu.example.com',%s,'pool':{'name':'%s','generation':1,"
                       "'resourceSliceCount':1},'devices':[{'name':'d0'},{'name':'d1'}]}",
                       where, pool);
        device_client_create(proc, kind_resourceslice, pool, spec);
    }
}

/* The pod has a claim of its own, and also a shared one if `shared` is the number of one. */
static void device_pod_create(struct master_process *proc, const char *name, unsigned shared)
{
    mem_auto char *second = mem_printf(",{'name':'b','resourceClaimName':'shared-%u'}", shared);
    mem_auto char *spec = mem_printf("{'containers':[{'name':'c','image':'i'}],'resourceClaims':["
                                     "{'name':'a','resourceClaimTemplateName':'one'}%s]}",
                                     shared < SHARED_CLAIMS ? second : "");
    device_client_create(proc, kind_pod, name, spec);
}

/* Creates, labels or deletes a pod or a shared claim. */
static void device_client_act(void *arg)
{
    struct master_process *proc = arg;
    struct sim *s = proc->m->sim;
    bool is_pod = random_chance(s, 700);
    const struct kind *kind = is_pod ? kind_pod : kind_resourceclaim;
    mem_auto char *name =
        mem_printf("%s-%u", is_pod ? "trainer" : "shared",
                   (unsigned)random_below(s, is_pod ? DEVICE_PODS : SHARED_CLAIMS));
    const struct object *o = world_get(proc->core.world, kind, istr_of("default"), str_of(name));
    if (!o && is_pod)
        device_pod_create(proc, name, (unsigned)random_below(s, 2 * SHARED_CLAIMS));
    else if (!o)
        device_client_create(proc, kind, name, ONE_DEVICE);
    else if (random_chance(s, is_pod ? 400 : 30))
        device_client_send(proc, COMMAND_DELETE, kind, name, NULL, 0);
    else
        device_client_send(proc, COMMAND_UPDATE, kind, name,
                           edit_field(o->body, FIELD_DIGITS("metadata.labels.at", s->now_us)),
                           o->revision);
}

static bool leader_writes_binding(struct sim *s)
{
    struct sim_master *leader = sim_leader(s);
    if (!leader) return false;
    for (struct actor *a = world_first(leader->process->core.world, kind_pod, NULL); a;
         a = world_next(a, NULL))
        if (a->persisting && a->persisting->op == COMMAND_BIND &&
            pod_body_has_resource_claims(a->object->body))
            return true;
    return false;
}

static void devices_churn(struct sim *s, uint64_t us)
{
    for (uint64_t end_us = s->now_us + us; s->now_us < end_us; sim_run(s, MS)) {
        struct master_process *proc = s->masters[random_below(s, s->master_count)].process;
        if (proc && random_chance(s, 50)) sim_after(s, proc, 0, device_client_act, proc);
    }
}

static void device_leader_cut(struct sim_master *m, bool cut)
{
    for (unsigned i = 0; i < m->sim->master_count; i++) {
        if (i == m->position) continue;
        net_cut(m->sim, m->position, i, cut);
        net_cut(m->sim, i, m->position, cut);
    }
}

static void devices_lose_leader(struct sim *s)
{
    for (uint64_t end_us = s->now_us + 60 * US; !leader_writes_binding(s); devices_churn(s, MS))
        if (s->now_us > end_us) sim_fail(s, "no pod gets a device");
    struct sim_master *leader = sim_leader(s);
    sim_run(s, random_below(s, 6 * MS));
    if (random_chance(s, 500))
        master_crash(leader, "during an allocation");
    else
        device_leader_cut(leader, true);
    devices_churn(s, random_between(s, 200 * MS, 3 * US));
    device_leader_cut(leader, false);
    if (!leader->process) master_start(leader);
}

/* Replaces the pods with exactly one for each device. The run converges only if all of them are bound. */
static void devices_fill(void *arg)
{
    struct master_process *proc = arg;
    for (unsigned i = 0; i < DEVICE_PODS; i++) {
        mem_auto char *old = mem_printf("trainer-%u", i), *new = mem_printf("last-%u", i);
        device_client_send(proc, COMMAND_DELETE, kind_pod, old, NULL, 0);
        if (i < POOL_DEVICES * (proc->m->sim->node_count + 1))
            device_pod_create(proc, new, SHARED_CLAIMS);
    }
}

static void devices_run_on_leader(struct sim *s, uint64_t after_us, void (*run)(void *proc))
{
    sim_run(s, after_us);
    struct sim_master *leader = sim_leader(s);
    if (!leader) sim_fail(s, "there is no leader");
    sim_after(s, leader->process, 0, run, leader->process);
}

void devices_play(struct sim *s)
{
    devices_run_on_leader(s, 2 * US, devices_publish);
    for (unsigned i = 0; i < DEVICE_ROUNDS; i++) {
        devices_churn(s, US);
        devices_lose_leader(s);
    }
    devices_run_on_leader(s, 10 * US, devices_fill);
}
