/* Halts a rollout when admission changes the pod template of its new ReplicaSet. That ReplicaSet does not match the
 * Deployment and so does not count as the current one, and the same would happen to every further attempt.
 *
 * The ReplicaFailure condition reports the halt and is also its only record, from which a new leader learns of it. The
 * condition's message names the ReplicaSet, and ends with a hash of the template and of the admission configuration. */
#include "actors/controllers/common/pod_template.h"
#include "actors/controllers/deployment/deployment_internal.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/scalar/names.h"

#define GROUP ".admissionregistration.k8s.io"

static const char *const mutating_kinds[] = {"mutatingwebhookconfigurations" GROUP,
                                             "mutatingadmissionpolicies" GROUP,
                                             "mutatingadmissionpolicybindings" GROUP};

bool halt_depends_on(const struct kind *kind)
{
    if (strncmp(kind->resource, "mutating", strlen("mutating")) != 0) return false;
    for (size_t i = 0; i < COUNT_OF(mutating_kinds); i++)
        if (kind == kind_by_key(str_of(mutating_kinds[i]))) return true;
    return false;
}

static uint64_t hash_of(struct mp value)
{
    return value.raw.n ? digest_of(value.raw.p, value.raw.n).lane[0] : 0;
}

/* Appends a hash of the template and of the mutating admission configuration. The individual hashes are summed, so that
 * the order of the objects does not matter. */
static void put_attempt(struct world *w, const struct object *deployment, struct buf *out)
{
    char text[POD_TEMPLATE_HASH];
    uint64_t sum = hash_of(doc_path(deployment->body, "spec.template"));
    for (size_t i = 0; i < COUNT_OF(mutating_kinds); i++) {
        const struct kind *kind = kind_by_key(str_of(mutating_kinds[i]));
        for (struct actor *a = world_first(w, kind, NULL); a; a = world_next(a, NULL))
            sum += hash_of(doc_path(a->object->body, "webhooks")) +
                   hash_of(doc_path(a->object->body, "spec"));
    }
    name_of_hash(sum, text);
    buf_printf(out, "(attempt %s)", text);
}

void halt_put_message(struct world *w, const struct object *deployment, const struct result *result,
                      struct buf *out)
{
    struct mp changers = doc_path(result->notes, "changedBy");
    const char *joint = "";
    buf_printf(out, "The pod template of replica set \"%s\" was changed by %s",
               result->object->id->name, changers.count ? "" : "admission");
    for (struct mp_iter it = mp_items(changers); mp_iter_next(&it); joint = ", ")
        buf_printf(out, "%s%.*s", joint, STR_ARGS(mp_str(it.value)));
    buf_puts(out, ". No other replica set is created until the deployment's template or the "
                  "mutating webhooks and policies change, or this set is deleted ");
    put_attempt(w, deployment, out);
}

bool halt_is_recorded(const struct object *deployment)
{
    return mp_is(mp_get(status_condition(deployment->status, "ReplicaFailure"), "reason"),
                 HALT_REASON);
}

bool halt_still_applies(struct world *w, const struct object *deployment)
{
    if (!halt_is_recorded(deployment)) return false;
    buf_auto struct buf attempt = BUF_INIT;
    struct str rest =
        mp_str(mp_get(status_condition(deployment->status, "ReplicaFailure"), "message"));
    struct str before = {0}, name = {0};
    if (!str_split(&rest, '"', &before) || !str_split(&rest, '"', &name)) return false;
    put_attempt(w, deployment, &attempt);
    return rest.n && memmem(rest.p, rest.n, attempt.data, attempt.len) &&
           world_get(w, kind_replicaset, deployment->id->ns, name);
}
