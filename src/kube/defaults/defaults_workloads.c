/* Defaults that are computed from other fields, for workloads, LimitRanges, NetworkPolicies and RBAC objects. */
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

/* Only the RollingUpdate strategy has parameters to fill in, and it is also the default strategy. */
static bool is_rolling_update(const struct default_scope *at)
{
    struct mp type = mp_get(at->object, "type");
    return type.type == MP_END || mp_is(type, "") || mp_is(type, "RollingUpdate");
}

default_fn default_deployment_rolling_update;
bool default_deployment_rolling_update(const struct default_scope *at, struct mp given,
                                       struct buf *out)
{
    (void)given;
    if (!is_rolling_update(at)) return false;
    record_write(out, RECORD(FIELD_TEXT("maxSurge", "25%"), FIELD_TEXT("maxUnavailable", "25%")));
    return true;
}

default_fn default_daemonset_rolling_update;
bool default_daemonset_rolling_update(const struct default_scope *at, struct mp given,
                                      struct buf *out)
{
    (void)given;
    if (!is_rolling_update(at)) return false;
    record_write(out, RECORD(FIELD_INT("maxSurge", 0), FIELD_INT("maxUnavailable", 1)));
    return true;
}

default_fn default_statefulset_rolling_update;
bool default_statefulset_rolling_update(const struct default_scope *at, struct mp given,
                                        struct buf *out)
{
    (void)given;
    if (mp_get(at->object, "type").type != MP_END) return false;
    record_write(out, RECORD(FIELD_INT("partition", 0)));
    return true;
}

static bool put_given(struct mp given, struct buf *out)
{
    if (given.type == MP_END) return false;
    mp_put(out, given);
    return true;
}

/* A PersistentVolumeClaim that is embedded in another object as a template gets an apiVersion and a kind. */
default_fn default_claim_version;
bool default_claim_version(const struct default_scope *at, struct mp given, struct buf *out)
{
    if (!at->outer) return put_given(given, out);
    mp_put_z(out, "v1");
    return true;
}

default_fn default_claim_kind;
bool default_claim_kind(const struct default_scope *at, struct mp given, struct buf *out)
{
    if (!at->outer) return put_given(given, out);
    mp_put_z(out, "PersistentVolumeClaim");
    return true;
}

/* The Job defaults apply only to Jobs, and not to the job template of a CronJob. */
static bool is_of_job(const struct default_scope *at)
{
    return at->outer && !strcmp(at->outer->type->name, "batch.v1.Job");
}

static bool put_job_number(const struct default_scope *at, int64_t n, struct buf *out)
{
    if (!is_of_job(at)) return false;
    mp_put_int(out, n);
    return true;
}

default_fn default_job_backoff_limit;
bool default_job_backoff_limit(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    bool per_index = mp_get(at->object, "backoffLimitPerIndex").type != MP_END;
    return put_job_number(at, per_index ? INT32_MAX : 6, out);
}

default_fn default_job_replacement;
bool default_job_replacement(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    if (!is_of_job(at)) return false;
    bool has_policy = mp_get(at->object, "podFailurePolicy").type != MP_END;
    mp_put_z(out, has_policy ? "Failed" : "TerminatingOrFailed");
    return true;
}

default_fn default_job_completion_mode;
bool default_job_completion_mode(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    if (is_of_job(at)) mp_put_z(out, "NonIndexed");
    return is_of_job(at);
}

default_fn default_job_false;
bool default_job_false(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    if (is_of_job(at)) mp_put_bool(out, false);
    return is_of_job(at);
}

default_fn default_job_parallelism;
bool default_job_parallelism(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    return put_job_number(at, 1, out);
}

/* A Job that sets parallelism but not completions is complete when one of its pods succeeds. To preserve that meaning,
 * completions gets its default only if parallelism is also missing. */
default_fn default_job_completions;
bool default_job_completions(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    return mp_get(at->object, "parallelism").type == MP_END && put_job_number(at, 1, out);
}

/* Appends a map with the pairs of all `maps`. If several have the same key, the first one wins. Returns false if the
 * result is empty. */
static bool put_union(const struct mp *maps, size_t count, struct buf *out)
{
    record_list_auto struct record_list pairs = {0};
    for (size_t i = 0; i < count; i++)
        mp_each(it, maps[i]) {
            size_t before = 0;
            while (before < i && mp_get_str(maps[before], it.key).type == MP_END) before++;
            if (before == i) record_list_add_pair(&pairs, it.key, FIELD_VALUE(NULL, it.value));
        }
    record_write(out, RECORD(FIELD_PAIRS(&pairs)));
    return pairs.count > 0;
}

default_fn default_limits;
bool default_limits(const struct default_scope *at, struct mp given, struct buf *out)
{
    if (!mp_is(mp_get(at->object, "type"), "Container")) return put_given(given, out);
    const struct mp from[] = {given, mp_get(at->object, "max")};
    return put_union(from, 2, out);
}

default_fn default_limit_requests;
bool default_limit_requests(const struct default_scope *at, struct mp given, struct buf *out)
{
    if (!mp_is(mp_get(at->object, "type"), "Container")) return put_given(given, out);
    const struct mp from[] = {given, mp_get(at->object, "default"), mp_get(at->object, "max"),
                              mp_get(at->object, "min")};
    return put_union(from, 4, out);
}

default_fn default_policy_types;
bool default_policy_types(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    struct mp egress = mp_get(at->object, "egress");
    bool both = egress.type == MP_ARRAY && egress.count > 0;
    record_write(out, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, "Ingress"),
                                  FIELD_IF(both, FIELD_TEXT(NULL, "Egress"))));
    return true;
}

default_fn default_subject_group;
bool default_subject_group(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    struct mp kind = mp_get(at->object, "kind");
    if (!mp_is(kind, "User") && !mp_is(kind, "Group")) return false;
    mp_put_z(out, "rbac.authorization.k8s.io");
    return true;
}
