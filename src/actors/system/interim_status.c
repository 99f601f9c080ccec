#include "actors/system/interim_status.h"

#include "base/mem.h"

static bool counts_new_pods(struct str field)
{
    static const char *const fields[] = {"replicas",
                                         "fullyLabeledReplicas",
                                         "currentReplicas",
                                         "updatedReplicas",
                                         "unavailableReplicas",
                                         "currentNumberScheduled",
                                         "updatedNumberScheduled",
                                         "numberUnavailable"};
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        if (str_is(field, fields[i])) return true;
    return false;
}

/* A count of 0 may be omitted. */
static bool field_is_interim(struct str field, struct mp old, struct mp next)
{
    if (old.type != MP_INT && next.type != MP_INT) return mp_same(old, next);
    int64_t was = mp_i64(old, 0), is = mp_i64(next, 0);
    return is == was || (is > was && counts_new_pods(field));
}

static bool has_unready_pods(const struct kind *kind, struct mp status)
{
    if (kind == kind_daemonset)
        return mp_i64(mp_get(status, "numberReady"), 0) <
               mp_i64(mp_get(status, "currentNumberScheduled"), 0);
    return (kind == kind_replicaset || kind == kind_rc || kind == kind_deployment ||
            kind == kind_statefulset) &&
           mp_i64(mp_get(status, "readyReplicas"), 0) < mp_i64(mp_get(status, "replicas"), 0);
}

bool status_is_interim(const struct object *o, const struct doc *next)
{
    if (!o || !next || !has_unready_pods(o->id->kind, doc_root(next))) return false;
    struct mp before = doc_root(status_doc(o->status)), after = doc_root(next);
    mp_each(it, after)
        if (!field_is_interim(it.key, mp_get_str(before, it.key), it.value)) return false;
    mp_each(it, before)
        if (!field_is_interim(it.key, it.value, mp_get_str(after, it.key))) return false;
    return true;
}
