/* Validation rules for the FlowSchemas and PriorityLevelConfigurations of API Priority and Fairness. */
#include "kube/validation/checker.h"

#include "base/mem.h"

#include <math.h>

static struct str flow_name(const struct checker *c)
{
    return mp_str(mp_path(c->root, "metadata.name"));
}

/* In the mandatory flow schemas and priority levels, the part that the cluster restores is immutable. */
check_fn check_flow_mandatory;
void check_flow_mandatory(struct checker *c, const struct check_scope *at)
{
    for (unsigned i = 0; i < schema_bootstrap_object_count; i++) {
        const struct schema_bootstrap_object *o = &schema_bootstrap_objects[i];
        if (o->kind != c->kind || !o->restored_part || !str_is(flow_name(c), o->name)) continue;
        struct mp part = mp_path(at->object, o->restored_part);
        if (mp_same(part, mp_path(mp_read(o->bytes, o->len), o->restored_part))) return;
        mem_auto char *why = mem_printf("spec of '%s' must equal the fixed value", o->name);
        check_invalid(c, o->restored_part, part, why);
    }
}

check_fn check_flow_precedence;
void check_flow_precedence(struct checker *c, const struct check_scope *at)
{
    struct mp precedence = check_get(at, "matchingPrecedence");
    if (mp_i64(precedence, 0) == 1 && !str_is(flow_name(c), "exempt"))
        check_invalid(c, "matchingPrecedence", precedence,
                      "only the schema named 'exempt' may have matchingPrecedence 1");
}

check_fn check_flow_rules;
void check_flow_rules(struct checker *c, const struct check_scope *at)
{
    if (check_empty(check_get(at, "resourceRules")) &&
        check_empty(check_get(at, "nonResourceRules")))
        check_required(c, "",
                       "at least one of resourceRules and nonResourceRules has to be non-empty");
}

check_fn check_flow_subject;
void check_flow_subject(struct checker *c, const struct check_scope *at)
{
    static const char *const kinds[] = {"Group", "ServiceAccount", "User", NULL};
    static const char *const fields[] = {"group", "serviceAccount", "user"};
    struct mp kind = check_get(at, "kind");
    if (!check_among(mp_str(kind), kinds)) {
        check_unsupported(c, "kind", mp_str(kind), kinds);
        return;
    }
    for (int i = 0; i < 3; i++) {
        bool wanted = mp_is(kind, kinds[i]), given = check_get(at, fields[i]).type != MP_END;
        if (wanted == given) continue;
        mem_auto char *why =
            mem_printf("%s is %s when subject kind is %s'%s'", fields[i],
                       wanted ? "required" : "forbidden", wanted ? "" : "not ", kinds[i]);
        if (wanted)
            check_required(c, fields[i], why);
        else
            check_forbidden(c, fields[i], why);
    }
}

check_fn check_flow_namespaces;
void check_flow_namespaces(struct checker *c, const struct check_scope *at)
{
    struct mp namespaces = check_get(at, "namespaces");
    unsigned i = 0;
    if (check_empty(namespaces) && !mp_bool(check_get(at, "clusterScope"), false))
        check_required(c, "namespaces",
                       "resource rules that are not cluster scoped must supply at least one "
                       "namespace");
    for (struct mp_iter it = mp_items(namespaces); mp_iter_next(&it); i++) {
        const char *wrong = mp_is(it.value, "*") ? NULL : name_check_dns_label(mp_str(it.value));
        if (!wrong) continue;
        mem_auto char *sub = mem_printf("namespaces[%u]", i);
        mem_auto char *why =
            mem_printf("each member of this list must be '*' or a DNS-1123 label; %s", wrong);
        check_invalid(c, sub, it.value, why);
    }
}

check_fn check_flow_level;
void check_flow_level(struct checker *c, const struct check_scope *at)
{
    struct mp type = check_get(at, "type"), limited = check_get(at, "limited");
    if (mp_is(type, "Exempt") != str_is(flow_name(c), "exempt"))
        check_invalid(c, "type", type, "type must be 'Exempt' if and only if name is 'exempt'");
    if (mp_is(type, "Limited") && limited.type == MP_END)
        check_required(c, "limited", "must not be empty when type is Limited");
    if (mp_is(type, "Limited") && check_get(at, "exempt").type != MP_END)
        check_forbidden(c, "exempt", "must be nil if the type is Limited");
    if (mp_is(type, "Exempt") && limited.type != MP_END)
        check_forbidden(c, "limited", "must be nil if the type is not Limited");
}

check_fn check_flow_response;
void check_flow_response(struct checker *c, const struct check_scope *at)
{
    struct mp type = check_get(at, "type"), queuing = check_get(at, "queuing");
    if (mp_is(type, "Queue") && queuing.type == MP_END)
        check_required(c, "queuing", "must not be empty if limited.limitResponse.type is Limited");
    if (mp_is(type, "Reject") && queuing.type != MP_END)
        check_forbidden(c, "queuing", "must be nil if limited.limitResponse.type is not Limited");
}

/* Shuffle sharding derives a hand of `handSize` queues from one hash value, so the number of possible hands must fit in
 * the bits of that hash. */
check_fn check_flow_queuing;
void check_flow_queuing(struct checker *c, const struct check_scope *at)
{
    enum { HASH_BITS = 60 };
    struct mp hand = check_get(at, "handSize");
    long long queues = mp_i64(check_get(at, "queues"), 0), size = mp_i64(hand, 0);
    if (size <= 0) return;
    if (size > queues) {
        mem_auto char *why = mem_printf("should not be greater than queues (%lld)", queues);
        check_invalid(c, "handSize", hand, why);
        return;
    }
    if (ceil(log2((double)queues) * (double)size) <= HASH_BITS) return;
    mem_auto char *why = mem_printf("required entropy bits of deckSize %lld and handSize %lld "
                                    "should not be greater than %d",
                                    queues, size, HASH_BITS);
    check_invalid(c, "handSize", hand, why);
}

check_fn check_flow_account;
void check_flow_account(struct checker *c, const struct check_scope *at)
{
    if (check_empty(at->value) || mp_is(at->value, "*")) return;
    const char *wrong = name_check_dns_subdomain(mp_str(at->value));
    if (wrong) check_invalid(c, "name", at->value, wrong);
}
