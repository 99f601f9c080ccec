#include "actors/scheduler/pods/pod_devices.h"

#include "actors/scheduler/pods/binding_conditions.h"
#include "base/intern.h"
#include "base/mem.h"
#include "kube/selector/affinity.h"
#include "proto/node/node_features.h"
#include "proto/object/pod_claims.h"
#include "proto/record/record.h"

struct claims_reader {
    const struct device_source *from;
    const struct object *pod;
    struct pod_devices *out;
    struct mp *specs; /* The specs of the claims that need devices. */
    uint32_t spec_count;
    bool has_extended_claim; /* The claim for extended resources is read like any other. */
    struct buf shape; /* Everything that pods must have in common to be scheduled as a group. */
};

bool claim_has_other_consumers(const struct object *claim, const struct uid *pod)
{
    struct mp consumers = status_path(claim->status, "reservedFor");
    return consumers.count > 1 || (consumers.count && !claim_consumers_name_pod(consumers, pod));
}

/* Takes ownership of the text. The pod keeps its first problem. */
static void claims_note_problem(struct claims_reader *r, enum claim_delay delay, char *text)
{
    if (r->out->problem) {
        mem_free(text);
        return;
    }
    r->out->problem = text;
    r->out->delay = delay;
}

/* Returns why the pod cannot use the claim, or NULL. */
static const char *claim_obstacle(const struct object *claim, const struct object *pod,
                                  bool is_generated)
{
    if (!claim) return "not found";
    if (claim->deleted_s) return "is being deleted";
    if (is_generated && !resource_claim_is_owned_by(claim, pod))
        return "was not created for the pod (pod is not owner)";
    if (status_path(claim->status, "reservedFor").count >= RESERVED_FOR_MAX &&
        !resource_claim_is_reserved_for(claim, pod))
        return "is in use by 256 consumers, which is the maximum";
    return NULL;
}

/* Most allocations name one node, and the others then need not be searched. */
static void claims_find_only_node(struct pod_devices *d, struct mp node_selector)
{
    if (d->view.only_node) return;
    buf_auto struct buf affinity = BUF_INIT;
    record_write(&affinity, RECORD(FIELD_VALUE("requiredDuringSchedulingIgnoredDuringExecution",
                                               node_selector)));
    struct str name = affinity_only_node(mp_read_buf(&affinity));
    if (name.n) d->view.only_node = d->only_node = istr_hold(name);
}

static void claims_read_allocation(struct claims_reader *r, struct claim_use *use,
                                   const struct object *claim)
{
    struct mp allocation = status_path(claim->status, "allocation"),
              selector = mp_get(allocation, "nodeSelector");
    struct binding_progress binding =
        binding_progress_of(allocation, status_path(claim->status, "devices"), r->from->now_s);
    use->has_failed = binding.state > BINDING_WAITS;
    if (use->has_failed)
        claims_note_problem(r, DELAY_NONE,
                            mem_printf("device \"%.*s\" of resourceclaim \"%s\" %s %.*s",
                                       STR_ARGS(binding.device), claim->id->name,
                                       binding.state == BINDING_FAILED
                                           ? "has the binding failure condition"
                                           : "timed out waiting for the binding condition",
                                       STR_ARGS(binding.condition)));
    use->is_movable = selector.type == MP_MAP && !claim_has_other_consumers(claim, &r->out->uid);
    use->needs_devices = allocation.type != MP_MAP || (use->is_movable && r->from->moves_claims);
    /* Only the first pod of a group is tried, so a pod that may have to give up a claim gets its own group. */
    if ((use->is_movable && !use->needs_devices) || use->has_failed)
        buf_append(&r->shape, &r->out->uid, sizeof r->out->uid);
    if (use->needs_devices) {
        r->specs[r->spec_count++] = doc_path(claim->body, "spec");
        mp_put_str(&r->shape, use->entry);
    } else if (selector.type == MP_MAP) {
        mp_put(&use->node_selector, selector);
        mp_put(&r->shape, selector);
        claims_find_only_node(r->out, selector);
    }
}

/* Returns NULL if an earlier entry of the pod has named the claim. */
static struct claim_use *claims_add_use(struct pod_devices *d, const struct pod_claim *entry)
{
    struct wanted_claim *claim = wanted_claim_get(d->index, d->view.ns, entry->claim);
    if (!list_empty(&claim->users) &&
        container_of(claim->users.prev, struct claim_use, link)->pod == d) {
        wanted_claim_unref(d->index, claim);
        return NULL;
    }
    struct claim_use *use = &d->uses[d->count++];
    *use = (struct claim_use){
        .pod = d, .claim = claim, .entry = entry->name, .is_extended = entry->is_extended};
    list_push(&claim->users, &use->link);
    return use;
}

static void claims_read_entry(struct claims_reader *r, const struct pod_claim *entry)
{
    const struct object *claim =
        entry->claim.n ? world_get(r->from->world, kind_resourceclaim, r->pod->id->ns, entry->claim)
                       : NULL;
    /* Until that claim is allocated, the scheduler replaces it if another node needs other requests. */
    if (entry->is_extended && !r->from->is_settled &&
        !(claim && resource_claim_is_allocated(claim) && resource_claim_is_owned_by(claim, r->pod)))
        return;
    r->has_extended_claim = entry->is_extended;
    struct claim_use *use = entry->claim.n ? claims_add_use(r->out, entry) : NULL;
    if (!claim && entry->template.n) {
        claims_note_problem(r, DELAY_CREATION,
                            mem_printf("the resourceclaim for \"%.*s\" has not been created from "
                                       "resourceclaimtemplate \"%.*s\" yet",
                                       STR_ARGS(entry->name), STR_ARGS(entry->template)));
        return;
    }
    const char *obstacle = claim_obstacle(claim, r->pod, entry->template.n > 0);
    bool is_held = !obstacle && use && use->claim->holder;
    if (is_held) obstacle = "is being allocated for another pod";
    if (obstacle)
        claims_note_problem(
            r, is_held && use->claim->is_being_written ? DELAY_WRITE : DELAY_NONE,
            mem_printf("resourceclaim \"%.*s\" %s", STR_ARGS(entry->claim), obstacle));
    else if (use)
        claims_read_allocation(r, use, claim);
}

static bool resource_has_class(const struct device_source *from, struct str name)
{
    return from->has_class_resources && class_provider(from->index, from->world, name);
}

bool pod_has_class_resources(const struct device_source *from, const struct pod_view *view)
{
    for (uint32_t i = 0; i < view->extended.count; i++)
        if (resource_has_class(from, view->extended.at[i].name)) return true;
    return false;
}

/* Marks the extended resources that a claim provides or may provide, and adds that claim to the pod's need. */
static void claims_read_extended(struct claims_reader *r)
{
    struct pod_devices *d = r->out;
    struct extended *own = &d->view.extended;
    struct mp status = status_path(r->pod->status, EXTENDED_CLAIM_STATUS);
    bool is_open = !r->has_extended_claim && !r->from->is_settled, has_any = false;
    own->at = own->count ? mem_copy(own->at, own->count * sizeof *own->at) : NULL;
    for (uint32_t i = 0; i < own->count; i++) {
        struct extended_amount *one = &own->at[i];
        one->has_class = is_open ? resource_has_class(r->from, one->name)
                                 : extended_claim_maps(status, STR(""), one->name);
        has_any |= one->has_class;
        buf_putc(&r->shape, (char)one->has_class);
    }
    if (d->problem || !is_open || (!has_any && status.type != MP_MAP)) return;
    d->classes = class_resources_new(d->index, r->from->world, doc_path(d->body, "spec"), own,
                                     r->specs, r->spec_count);
    const struct claim_variant *all = class_resources_on(d->classes, &(struct extended){0});
    if (!all->spec.len) return;
    device_need_unref(d->index, d->need);
    d->need = all->need;
    d->need->refs++;
    buf_append(&r->shape, &d->need->id, sizeof d->need->id);
    buf_append(&r->shape, all->mappings.data, all->mappings.len);
}

struct pod_devices *pod_devices_new(const struct device_source *from, const struct object *pod,
                                    const struct pod_view *view)
{
    uint32_t entries = doc_path(pod->body, "spec.resourceClaims").count + 1;
    struct pod_devices *d = mem_alloc(sizeof *d + entries * sizeof *d->uses);
    *d = (struct pod_devices){
        .view = *view, .index = from->index, .uid = pod->id->uid, .body = doc_ref(pod->body)};
    mem_auto struct mp *specs = mem_alloc(entries * sizeof *specs);
    struct claims_reader r = {.from = from, .pod = pod, .out = d, .specs = specs};
    buf_append(&r.shape, &view->shape, sizeof view->shape);
    for (struct pod_claim entry = pod_claims(pod); pod_claim_next(&entry);)
        claims_read_entry(&r, &entry);
    if (d->problem) {
        buf_printf(&r.shape, "%d %s %s", d->delay, view->ns, d->problem);
    } else if (r.spec_count) {
        d->need = device_need_get(from->index, specs, r.spec_count);
        buf_append(&r.shape, &d->need->id, sizeof d->need->id);
        d->view.claimed_devices = device_demand_minimum(d->need->demand);
        /* Only one device is certain to be needed, because several requests may get shares of it. */
        d->view.local_devices = d->view.claimed_devices &&
                                !device_inventory_has_network_devices(from->index->inventory);
    }
    claims_read_extended(&r);
    d->view.shape = digest_of(r.shape.data, r.shape.len);
    d->view.devices = d;
    buf_free(&r.shape);
    return d;
}

void pod_devices_free(struct pod_devices *d)
{
    if (!d) return;
    for (uint32_t i = 0; i < d->count; i++) {
        list_remove(&d->uses[i].link);
        wanted_claim_unref(d->index, d->uses[i].claim);
        buf_free(&d->uses[i].node_selector);
    }
    device_need_unref(d->index, d->need);
    class_resources_free(d->classes);
    extended_free(&d->view.extended);
    istr_release(d->only_node);
    doc_unref(d->body);
    mem_free(d->problem);
    mem_free(d);
}

bool claim_use_allows(const struct claim_use *use, const struct object *node)
{
    return !use->node_selector.len ||
           affinity_matches_any_term(mp_read_buf(&use->node_selector), node);
}

/* Returns the pod's name for the claim with this index in its need. */
static struct str needed_entry(const struct pod_devices *d, uint32_t index)
{
    for (uint32_t i = 0; i < d->count; i++)
        if (d->uses[i].needs_devices && !index--) return d->uses[i].entry;
    return STR(EXTENDED_CLAIM_ENTRY);
}

struct device_need *pod_devices_need_on(const struct pod_devices *d, struct device_node node)
{
    return d->classes ? class_resources_on(d->classes, node.offered)->need : d->need;
}

/* Returns why the node is ruled out whatever devices it has, or NULL. */
static const char *node_obstacle(const struct pod_devices *d, struct device_node node)
{
    bool has_extended_claim = d->classes && class_resources_on(d->classes, node.offered)->spec.len;
    for (uint32_t i = 0; i < d->count; i++) {
        if (!claim_use_allows(&d->uses[i], node.object)) return CLAIM_UNAVAILABLE;
        has_extended_claim |= d->uses[i].is_extended;
    }
    return has_extended_claim && node.lacking & NODE_EXTENDED_CLAIMS
               ? "node(s) didn't match Pod's required features (DRAExtendedResource)"
               : NULL;
}

enum device_verdict pod_devices_try_selectors(struct pod_devices *d, struct device_node node)
{
    struct device_need *need = pod_devices_need_on(d, node);
    if (!need || node_obstacle(d, node)) return DEVICES_NO_MATCH;
    struct device_outcome o = device_need_check(d->index, need, node, NULL);
    if (o.verdict != DEVICES_SELECTOR_FAILED) return o.verdict;
    buf_auto struct buf why = BUF_INIT;
    o = device_need_check(d->index, need, node, &why);
    if (o.verdict != DEVICES_SELECTOR_FAILED) return o.verdict;
    d->problem = mem_printf(CLAIMS_UNALLOCATABLE ": claim \"%.*s\": %.*s",
                            STR_ARGS(needed_entry(d, o.claim)), STR_ARGS(buf_str(&why)));
    struct digest problem = digest_of(d->problem, strlen(d->problem));
    digest_add(&d->view.shape, &problem);
    return o.verdict;
}

int devices_cost(const struct pod_devices *d, struct device_node node, struct buf *why)
{
    if (d->problem) return DEVICES_REJECT;
    const char *obstacle = node_obstacle(d, node);
    if (obstacle && why) buf_puts(why, obstacle);
    if (obstacle) return DEVICES_REJECT;
    struct device_need *need = pod_devices_need_on(d, node);
    if (!need) return 0;
    buf_auto struct buf detail = BUF_INIT;
    struct device_outcome o = device_need_check(d->index, need, node, why ? &detail : NULL);
    uint32_t cost = o.fallbacks * FALLBACK_COST;
    if (o.verdict == DEVICES_FIT) return cost < DEVICES_COST_MAX ? (int)cost : DEVICES_COST_MAX;
    if (why)
        buf_printf(why, CLAIMS_UNALLOCATABLE ": claim \"%.*s\": %.*s",
                   STR_ARGS(needed_entry(d, o.claim)), STR_ARGS(buf_str(&detail)));
    return DEVICES_REJECT;
}
