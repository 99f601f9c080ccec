/* Runs the body of a new or updated object through the table of admission plugins. */
#include "actors/admission/admission.h"

#include "actors/admission/addresses/node_ranges.h"
#include "actors/admission/addresses/service_allocations.h"
#include "actors/admission/admission_cache.h"
#include "actors/admission/issuers/account_tokens.h"
#include "actors/admission/plugins/account_volume.h"
#include "actors/admission/plugins/device_admin.h"
#include "actors/admission/plugins/node_taint.h"
#include "actors/admission/plugins/plugin.h"
#include "actors/admission/pod_input.h"
#include "actors/admission/quotas/quota.h"
#include "actors/admission/role_journal.h"
#include "actors/admission/rule_index.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"
#include "kube/defaults/defaults.h"
#include "kube/selector/label_keys.h"
#include "proto/object/doc_split.h"
#include "proto/object/edit.h"
#include "proto/object/namespace_labels.h"
#include "proto/object/pod_resize.h"

#include <assert.h>
#include <stdio.h>

struct admission {
    struct subscriber subscriber;
    struct world *world;
    const struct token_issuer *issuer;
    size_t older_nodes; /* The number of nodes for which node_needs_token_secrets is true. */
    unsigned disabled_plugins;
    struct level_limits level_limits;
    bool security_waits;
    bool has_legacy_behavior;
    struct admission_cache cache;
    struct quotas quotas;
    struct service_allocations service_allocations;
    struct node_ranges node_ranges;
    const char *const *api_addresses;
    unsigned api_count;
    struct rule_index rules;
    struct role_journal roles;
};

uint64_t admission_level(const struct admission *a)
{
    return level_limits_apply(&a->level_limits, a->world);
}

struct level_limits *admission_level_limits(struct admission *a)
{
    return &a->level_limits;
}

/* These flags say when a plugin runs. A plugin with MUTATES also runs before mutating webhooks, so that they see its
 * changes. The other plugins validate the final object or allocate something for it. */
enum { ON_CREATE = 1, ON_UPDATE = 2, ON_RESIZE = 4, MUTATES = 8 };

/* The plugins run in the same order as in Kubernetes, after NamespaceLifecycle (namespace_accepts). The result for a
 * new pod is cached, so it may depend only on the reduced body (pod_input.h) and on the kinds that
 * admission_reads_for_pods names. */
static const struct {
    const struct kind *const *kind;
    unsigned on;
    enum admission_switch bit; /* It is 0 if the plugin cannot be disabled. */
    admission_fn *admit;
} plugins[] = {
    {.kind = &kind_pod, .on = ON_CREATE | ON_UPDATE, .admit = admit_supported},
    {.kind = &kind_pod,
     .on = ON_CREATE | MUTATES,
     .admit = admit_limits,
     .bit = ADMIT_LIMIT_RANGER},
    {.kind = &kind_pod,
     .on = ON_RESIZE | MUTATES,
     .admit = admit_resize_defaults,
     .bit = ADMIT_LIMIT_RANGER},
    {.kind = &kind_pod,
     .on = ON_CREATE | MUTATES,
     .admit = admit_account,
     .bit = ADMIT_SERVICE_ACCOUNT},
    {.kind = &kind_pod, .on = ON_CREATE | MUTATES, .admit = admit_priority, .bit = ADMIT_PRIORITY},
    {.kind = &kind_priorityclass,
     .on = ON_CREATE | ON_UPDATE,
     .admit = admit_priority_class,
     .bit = ADMIT_PRIORITY},
    {.kind = &kind_pod, .on = ON_CREATE | MUTATES, .admit = admit_tolerations},
    {.kind = &kind_pvc,
     .on = ON_CREATE | MUTATES,
     .admit = admit_storage_class,
     .bit = ADMIT_STORAGE_CLASS},
    {.kind = &kind_pvc,
     .on = ON_CREATE | MUTATES,
     .admit = admit_protection,
     .bit = ADMIT_STORAGE_PROTECTION},
    {.kind = &kind_pv,
     .on = ON_CREATE | MUTATES,
     .admit = admit_protection,
     .bit = ADMIT_STORAGE_PROTECTION},
    {.kind = &kind_pvc, .on = ON_UPDATE, .admit = admit_resize, .bit = ADMIT_CLAIM_RESIZE},
    {.kind = &kind_ingress,
     .on = ON_CREATE | MUTATES,
     .admit = admit_ingress_class,
     .bit = ADMIT_INGRESS_CLASS},
    {.kind = &kind_pod,
     .on = ON_CREATE | MUTATES,
     .admit = admit_runtime_class,
     .bit = ADMIT_RUNTIME_CLASS},
    {.kind = &kind_pod, .on = ON_CREATE, .admit = admit_claim_count},
    {.kind = &kind_pod, .on = ON_CREATE, .admit = admit_seccomp},
    {.kind = &kind_pod, .on = ON_CREATE, .admit = admit_apparmor},
    {.kind = &kind_pod,
     .on = ON_CREATE | ON_RESIZE,
     .admit = admit_limits_check,
     .bit = ADMIT_LIMIT_RANGER},
    {.kind = &kind_pod, .on = ON_RESIZE, .admit = admit_resize_on_node},
    {.kind = &kind_pvc,
     .on = ON_CREATE | ON_UPDATE,
     .admit = admit_limits_check,
     .bit = ADMIT_LIMIT_RANGER},
    {.kind = &kind_pod, .on = ON_CREATE | ON_UPDATE, .admit = admit_pod_security},
    {.kind = &kind_service, .on = ON_CREATE | ON_UPDATE, .admit = admit_service_allocation},
    {.kind = &kind_resourceclaim, .on = ON_CREATE, .admit = admit_device_admin},
    {.kind = &kind_resourceclaimtemplate, .on = ON_CREATE, .admit = admit_device_admin},
    {.kind = &kind_podcertificate, .on = ON_CREATE, .admit = admit_pod_certificate},
    {.kind = &kind_ipaddress, .on = ON_CREATE, .admit = admit_ip_address},
    {.kind = &kind_node, .on = ON_CREATE | ON_UPDATE, .admit = admit_node_ranges},
};

bool admission_reads_for_pods(const struct kind *kind)
{
    return kind == kind_namespace || kind == kind_limitrange || kind == kind_serviceaccount ||
           kind == kind_priorityclass || kind == kind_runtimeclass;
}

static bool namespace_accepts(struct world *w, const struct actor *a, struct decision *out)
{
    return w->admission->disabled_plugins & ADMIT_NAMESPACE_LIFECYCLE ||
           admit_into_namespace(w, a, out);
}

/* Returns the admitted body, or NULL if a plugin rejects it. Takes over the reference to `body`. If `c` is NULL, only
 * the mutating plugins run. */
static struct doc *run_plugins(struct world *w, const struct actor *a, const struct command *c,
                               struct doc *body, unsigned on, struct decision *out)
{
    struct admission *all = w->admission;
    assert(all);
    doc_auto struct doc *whole = doc_whole(body);
    struct admission_request r = {.world = w,
                                  .issuer = all->issuer,
                                  .level_limits = &all->level_limits,
                                  .token_secrets = all->older_nodes > 0 && all->has_legacy_behavior,
                                  .has_legacy_behavior = all->has_legacy_behavior,
                                  .security_waits = all->security_waits,
                                  .service_allocations = &all->service_allocations,
                                  .node_ranges = &all->node_ranges,
                                  .api_addresses = all->api_addresses,
                                  .api_count = all->api_count,
                                  .actor = a,
                                  .command = c,
                                  .body = doc_root(whole),
                                  .out = out};
    doc_auto struct doc *old = on == ON_UPDATE ? doc_whole(a->object->body) : NULL;
    r.old = doc_root(old);
    if (on == ON_UPDATE && a->kind == kind_pod && update_resizes_pod(r.body, r.old))
        on |= ON_RESIZE;
    bool good = true;
    for (unsigned i = 0; good && i < COUNT_OF(plugins); i++)
        if (*plugins[i].kind == a->kind && plugins[i].on & on && (c || plugins[i].on & MUTATES) &&
            !(plugins[i].bit & all->disabled_plugins))
            good = plugins[i].admit(&r);
    struct doc *admitted = NULL;
    if (good) admitted = r.changed ? doc_new(r.body.raw.p, r.body.raw.n) : doc_ref(body);
    doc_unref(body);
    buf_free(&r.pages[0]);
    buf_free(&r.pages[1]);
    return admitted;
}

/* Runs the plugins on the reduced body of a new pod, unless their result is cached. */
static bool admit_pod_input(struct world *w, const struct actor *a, const struct command *c,
                            const struct doc *body, initial_status_fn *first,
                            struct admitted_pod *result, struct decision *out)
{
    struct admission_cache *cache = &w->admission->cache;
    struct digest key = pod_input_key(body);
    if (admission_cache_find(cache, a->ns, &key, result)) return true;
    struct doc *admitted = run_plugins(w, a, c, pod_input_of(body), ON_CREATE, out);
    if (!admitted) return false;
    result->status = docs_intern(&w->docs, first ? first(c, admitted) : NULL);
    result->body = docs_intern_pod(&w->docs, admitted);
    admission_cache_keep(cache, a->ns, &key, *result);
    return true;
}

static bool admit_pod(struct world *w, const struct actor *a, const struct command *c,
                      struct doc *body, initial_status_fn *first, struct admitted_pod *result,
                      struct decision *out)
{
    struct admission_cache *cache = &w->admission->cache;
    if (admission_cache_find_recent(cache, a->ns, body, result)) return true;
    if (!admit_pod_input(w, a, c, body, first, result, out)) return false;
    doc_auto struct doc *reduced = result->body;
    struct doc *merged = pod_input_merge(&w->docs, body, reduced);
    /* With legacy behavior the selectors stay as sent, so that the manifest can be applied again. */
    if (!w->admission->has_legacy_behavior) merged = label_keys_apply(merged);
    result->body = docs_intern_pod(&w->docs, merged);
    admission_cache_keep_recent(cache, a->ns, body, *result);
    return true;
}

/* Computes the admitted body and its initial status. It does not check quotas. Takes over the reference to `body`. */
static bool admitted(struct world *w, const struct actor *a, const struct command *c,
                     struct doc *body, initial_status_fn *first, struct doc **out_body,
                     struct doc **out_status, struct decision *out)
{
    if (a->kind == kind_pod) {
        struct admitted_pod result = {0};
        bool good = admit_pod(w, a, c, body, first, &result, out);
        doc_unref(body);
        *out_body = result.body;
        *out_status = result.status;
        return good;
    }
    *out_body = run_plugins(w, a, c, body, ON_CREATE, out);
    if (*out_body) *out_status = first ? first(c, *out_body) : NULL;
    return *out_body != NULL;
}

/* A dry run finishes the count. It cannot wait like a write, because a follower may decide it and takes no turns. */
static const struct quotas *quotas_for(struct world *w, const struct command *c)
{
    if (quotas_are_counting(&w->admission->quotas, c))
        quotas_count(&w->admission->quotas, SIZE_MAX);
    return &w->admission->quotas;
}

static bool skips_quotas(const struct world *w, const struct command *c)
{
    return c->skips_quotas || w->admission->disabled_plugins & ADMIT_RESOURCE_QUOTA;
}

bool admission_create(struct world *w, const struct actor *a, const struct command *c,
                      struct doc *body, initial_status_fn *first, struct doc **out_body,
                      struct doc **out_status, struct decision *out)
{
    if (!namespace_accepts(w, a, out)) {
        doc_unref(body);
        return false;
    }
    if (!admitted(w, a, c, body, first, out_body, out_status, out)) return false;
    if (skips_quotas(w, c) || quotas_allow(quotas_for(w, c), a, (struct mp){0}, *out_body, out))
        return true;
    doc_unref(*out_body);
    doc_unref(*out_status);
    return false;
}

struct doc *admission_update(struct world *w, const struct actor *a, const struct command *c,
                             struct doc *body, struct decision *out)
{
    struct doc *after = run_plugins(w, a, c, body, ON_UPDATE, out);
    if (!after || skips_quotas(w, c) || !quotas_apply_to_updates(a->kind) ||
        quotas_allow_update(quotas_for(w, c), a, after, out))
        return after;
    doc_unref(after);
    return NULL;
}

/* Adds the label that holds the namespace's name, because the selectors of webhooks and policies rely on it. */
static struct doc *namespace_with_name_label(const struct actor *a, const struct doc *body)
{
    buf_auto struct buf labels = BUF_INIT;
    namespace_labels_put(actor_name(a), doc_path(body, "metadata.labels"), &labels);
    return edit_doc(body, "metadata.labels", buf_str(&labels));
}

void admission_set_disabled(struct admission *a, unsigned parts)
{
    a->disabled_plugins = a->rules.disabled_plugins = parts;
    a->quotas.need_status = parts & ADMIT_QUOTA_AT_ONCE;
}

bool admission_is_disabled(const struct admission *a, enum admission_switch part)
{
    return a->disabled_plugins & part;
}

struct doc *admission_taint_node(const struct admission *a, struct doc *body,
                                 const struct doc *status)
{
    if (a->disabled_plugins & ADMIT_TAINT_NODES) return doc_ref(body);
    /* Kubernetes taints even a ready Node, and a controller then removes the taint. */
    return node_taint_new(body, a->disabled_plugins & ADMIT_READY_NODE ? NULL : status);
}

static struct doc *node_with_taint(const struct admission *a, struct doc *body, struct mp given)
{
    struct doc *status = given.type == MP_MAP ? doc_new(given.raw.p, given.raw.n) : NULL;
    struct doc *tainted = admission_taint_node(a, body, status);
    doc_unref(status);
    return tainted;
}

struct doc *admission_mutate(struct world *w, const struct actor *a, enum rule_operation operation,
                             struct doc *body, struct mp status, struct decision *out)
{
    bool creates = operation == RULE_CREATE;
    if (creates && !namespace_accepts(w, a, out)) return NULL;
    bool awaits_name = mp_str(doc_path(body, "metadata.generateName")).n && creates &&
                       !mp_str(doc_path(body, "metadata.name")).n;
    if (a->kind == kind_namespace && !awaits_name) return namespace_with_name_label(a, body);
    if (a->kind == kind_node && creates) return node_with_taint(w->admission, body, status);
    if (!creates && !a->object) return doc_ref(body);
    return run_plugins(w, a, NULL, doc_ref(body), creates ? ON_CREATE : ON_UPDATE, out);
}

void admission_reserve(struct admission *a, struct command *c, const struct decision *d)
{
    service_allocations_hold(&a->service_allocations, c, d->events[0].body);
    node_ranges_hold(&a->node_ranges, c, d->events[0].body);
}

void admission_hold(struct admission *a, struct command *c, const struct decision *d)
{
    quotas_hold(&a->quotas, c, d->events[0].body);
    admission_reserve(a, c, d);
}

void admission_release(struct command *c)
{
    quotas_release(c);
    service_allocations_release(c);
    node_ranges_release(c);
}

struct rule_index *admission_rules(struct admission *a)
{
    return &a->rules;
}

const struct role_journal *admission_roles(const struct admission *a)
{
    return &a->roles;
}

const struct node_ranges *admission_node_ranges(const struct admission *a)
{
    return &a->node_ranges;
}

struct quotas *admission_quotas(struct admission *a)
{
    return &a->quotas;
}

void admission_set_security(struct admission *a, bool enforced)
{
    if (a->security_waits == !enforced) return;
    a->security_waits = !enforced;
    a->rules.is_enforced = enforced;
    rule_index_restored(&a->rules);
    admission_cache_clear(&a->cache);
}

void admission_set_supported_level(struct admission *a, uint64_t level)
{
    uint64_t before = admission_level(a);
    a->level_limits.supported = level;
    if (admission_level(a) < before) admission_cache_clear(&a->cache);
}

static void node_changed(struct admission *a, const struct change *change)
{
    size_t before = a->older_nodes;
    a->older_nodes += node_needs_token_secrets(change->after);
    a->older_nodes -= node_needs_token_secrets(change->before);
    if (!before != !a->older_nodes) admission_cache_clear(&a->cache);
}

static void read_legacy_setting(struct admission *a)
{
    a->has_legacy_behavior = legacy_behavior_is_enabled(legacy_holder(a->world));
    admission_cache_clear(&a->cache);
}

/* Drops the cached results that depend on the changed object, and passes the change on to the quotas, the address
 * allocators, the rule index and the role journal. */
static void admission_changed(struct subscriber *s, const struct change *change)
{
    struct admission *a = container_of(s, struct admission, subscriber);
    const struct object *any = change->after ? change->after : change->before;
    const struct kind *kind = any->id->kind;
    bool is_token = token_is_secret(change->before) || token_is_secret(change->after);
    if (legacy_behavior_is_held_by(any))
        read_legacy_setting(a);
    else if (kind == kind_namespace)
        admission_cache_drop_namespace(&a->cache, istr_get(object_name(any)));
    else if (is_token || (admission_reads_for_pods(kind) && kind->namespaced))
        admission_cache_drop_namespace(&a->cache, any->id->ns);
    else if (admission_reads_for_pods(kind))
        admission_cache_clear(&a->cache);
    else if (kind == kind_node)
        node_changed(a, change);
    quotas_changed(&a->quotas, change);
    service_allocations_changed(&a->service_allocations, change);
    node_ranges_changed(&a->node_ranges, change);
    rule_index_changed(&a->rules, change);
    role_journal_changed(&a->roles, change);
}

/* The quota controller counts faster, but it runs only on the leader and may be disabled. */
static void admission_count_quotas(struct subscriber *s)
{
    enum { OBJECTS = 250 };
    quotas_count(&container_of(s, struct admission, subscriber)->quotas, OBJECTS);
}

static void read_cluster_info(struct admission *a)
{
    read_legacy_setting(a);
    a->older_nodes = 0;
    for (struct actor *n = world_first(a->world, kind_node, NULL); n; n = world_next(n, NULL))
        a->older_nodes += node_needs_token_secrets(n->object);
}

static void admission_restored(struct subscriber *s)
{
    struct admission *a = container_of(s, struct admission, subscriber);
    read_cluster_info(a);
    quotas_restored(&a->quotas);
    service_allocations_restored(&a->service_allocations);
    node_ranges_restored(&a->node_ranges);
    rule_index_restored(&a->rules);
    role_journal_reset(&a->roles, a->world->revision);
}

struct admission *admission_new(const struct admission_options *options)
{
    struct world *w = options->world;
    struct admission *a = mem_new(struct admission);
    a->subscriber = (struct subscriber){.name = "admission",
                                        .changed = admission_changed,
                                        .restored = admission_restored,
                                        .entry_done = admission_count_quotas};
    a->world = w;
    a->level_limits.supported = LEVEL_NEWEST;
    a->issuer = options->issuer;
    a->api_addresses = options->api_addresses;
    a->api_count = options->api_count;
    read_cluster_info(a);
    quotas_init(&a->quotas, w);
    service_allocations_init(&a->service_allocations, w, options->service_ranges,
                             options->service_range_count);
    a->service_allocations.pod_range_count = options->pod_range_count;
    for (unsigned i = 0; i < options->pod_range_count; i++)
        a->service_allocations.pod_ranges[i] = options->pod_ranges[i];
    node_ranges_init(&a->node_ranges, w, options->pod_ranges, options->pod_range_count);
    rule_index_init(&a->rules, w, options->rule_filter);
    admission_set_disabled(a, options->disabled_plugins);
    role_journal_reset(&a->roles, w->revision);
    world_subscribe(w, &a->subscriber);
    w->admission = a;
    return a;
}

void admission_forget_pods(struct admission *a)
{
    admission_cache_clear(&a->cache);
}

void admission_forget(struct admission *a)
{
    admission_cache_clear(&a->cache);
    quotas_forget(&a->quotas);
    role_journal_reset(&a->roles, a->world->revision);
}

void admission_free(struct admission *a)
{
    list_remove(&a->subscriber.link);
    a->world->admission = NULL;
    admission_cache_free(&a->cache);
    quotas_free(&a->quotas);
    service_allocations_free(&a->service_allocations);
    node_ranges_free(&a->node_ranges);
    rule_index_free(&a->rules);
    role_journal_reset(&a->roles, 0);
    mem_free(a);
}
