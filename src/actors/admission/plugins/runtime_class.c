/* The RuntimeClass admission plugin. It adds the overhead, node selector and tolerations of a pod's RuntimeClass to the
 * pod. */
#include "actors/admission/plugins/plugin.h"
#include "proto/record/record.h"

static bool overhead_agrees(struct admission_request *r, const struct object *class)
{
    struct mp wanted = class ? doc_path(class->body, "overhead.podFixed") : (struct mp){0};
    struct mp given = mp_path(r->body, "spec.overhead");
    if (given.type == MP_MAP && given.count && !wanted.count)
        return admission_forbid(
            r,
            "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead");
    if (!wanted.count || mp_same(given, wanted)) return true;
    if (given.count)
        return admission_forbid(
            r, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
    admission_set_field(r, FIELD_VALUE("spec.overhead", wanted));
    return true;
}

static bool selector_merged(struct admission_request *r, struct mp wanted)
{
    struct mp given = mp_path(r->body, "spec.nodeSelector");
    record_list_auto struct record_list added = {0};
    mp_each(it, wanted) {
        struct mp same = mp_get_str(given, it.key);
        struct str mine = mp_str(it.value), theirs = mp_str(same);
        if (same.type != MP_END && !str_eq(mine, theirs))
            return admission_forbid(r,
                                    "conflict: runtimeClass.scheduling.nodeSelector[%.*s] = %.*s; "
                                    "pod.spec.nodeSelector[%.*s] = %.*s",
                                    STR_ARGS(it.key), STR_ARGS(mine), STR_ARGS(it.key),
                                    STR_ARGS(theirs));
        if (same.type == MP_END) record_list_add_pair(&added, it.key, FIELD_VALUE(NULL, it.value));
    }
    if (wanted.count)
        admission_set_field(
            r, FIELD_MAP("spec.nodeSelector", FIELD_ITEMS_OF(given), FIELD_PAIRS(&added)));
    return true;
}

/* Returns whether the toleration `wide` tolerates every taint that `narrow` tolerates. */
static bool covers(struct mp wide, struct mp narrow)
{
    struct str key = mp_str(mp_get(wide, "key")), effect = mp_str(mp_get(wide, "effect"));
    bool exists = mp_is(mp_get(wide, "operator"), "Exists");
    if (mp_same(wide, narrow)) return true;
    if (!str_eq(key, mp_str(mp_get(narrow, "key"))) && (key.n || !exists)) return false;
    if (effect.n && !str_eq(effect, mp_str(mp_get(narrow, "effect")))) return false;
    int64_t most = mp_i64(mp_get(wide, "tolerationSeconds"), INT64_MAX);
    if (mp_i64(mp_get(narrow, "tolerationSeconds"), INT64_MAX) > most) return false;
    return exists || (mp_is(mp_get(narrow, "operator"), "Equal") &&
                      str_eq(mp_str(mp_get(wide, "value")), mp_str(mp_get(narrow, "value"))));
}

/* Returns whether another toleration in the list makes `one` redundant. Among identical tolerations, the first is
 * kept. */
static bool is_covered(struct mp all, struct mp one)
{
    bool before = true;
    mp_each(it, all) {
        if (it.value.raw.p == one.raw.p)
            before = false;
        else if (covers(it.value, one) && (before || !mp_same(it.value, one)))
            return true;
    }
    return false;
}

/* Appends the tolerations of the class, and removes those that other tolerations cover. The removal compares every
 * pair, so it is skipped for very long lists. */
static void tolerations_merged(struct admission_request *r, struct mp wanted)
{
    enum { PAIRED_MAX = 100 };
    struct mp given = mp_path(r->body, "spec.tolerations");
    buf_auto struct buf both = BUF_INIT;
    record_list_auto struct record_list list = {0};
    if (!wanted.count) return;
    record_write(&both, FIELD_ARRAY(NULL, FIELD_ITEMS_OF(given), FIELD_ITEMS_OF(wanted)));
    struct mp all = mp_read_buf(&both);
    mp_each(it, all)
        if (all.count > PAIRED_MAX || !is_covered(all, it.value))
            record_list_add(&list, FIELD_VALUE(NULL, it.value));
    admission_set_field(r, FIELD_LIST("spec.tolerations", &list));
}

bool admit_runtime_class(struct admission_request *r)
{
    struct str name = mp_str(mp_path(r->body, "spec.runtimeClassName"));
    const struct object *class = name.n ? world_get(r->world, kind_runtimeclass, NULL, name) : NULL;
    if (name.n && !class)
        return admission_forbid(r, "pod rejected: RuntimeClass \"%.*s\" not found", STR_ARGS(name));
    if (!overhead_agrees(r, class)) return false;
    if (!class) return true;
    if (!selector_merged(r, doc_path(class->body, "scheduling.nodeSelector"))) return false;
    tolerations_merged(r, doc_path(class->body, "scheduling.tolerations"));
    return true;
}
