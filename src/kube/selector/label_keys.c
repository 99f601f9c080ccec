#include "kube/selector/label_keys.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/doc_split.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

#include <string.h>

static void add_requirements(struct record_list *list, struct mp keys, struct mp labels,
                             const char *relation, const struct map *applied)
{
    mp_each(it, keys) {
        struct str key = mp_str(it.value);
        struct mp value = key.n ? mp_get_str(labels, key) : (struct mp){0};
        if (value.type != MP_STR || (applied && map_get(applied, key.p, key.n))) continue;
        record_list_add(list, RECORD(FIELD_TEXT("key", key), FIELD_TEXT("operator", relation),
                                     FIELD_ARRAY("values", FIELD_VALUE(NULL, value))));
    }
}

bool label_keys_narrow(struct mp rule, struct mp labels, struct buf *out)
{
    struct mp given = mp_get(rule, "labelSelector");
    struct mp match = mp_get(rule, "matchLabelKeys"), mismatch = mp_get(rule, "mismatchLabelKeys");
    record_list_auto struct record_list all = {0};
    struct map applied = {0};
    if (given.type != MP_MAP || (!match.count && !mismatch.count)) return false;
    mp_each(it, mp_get(given, "matchExpressions")) {
        struct str key = mp_str(mp_get(it.value, "key"));
        if (key.n && mp_is(mp_get(it.value, "operator"), "In") &&
            mp_get(it.value, "values").count == 1)
            map_put(&applied, key.p, key.n, &applied);
        record_list_add(&all, FIELD_VALUE(NULL, it.value));
    }
    uint32_t before = all.count;
    add_requirements(&all, match, labels, "In", &applied);
    add_requirements(&all, mismatch, labels, "NotIn", NULL);
    map_free(&applied);
    if (all.count == before) return false;
    record_write(out, FIELD_EDIT(NULL, given, FIELD_LIST("matchExpressions", &all)));
    return true;
}

/* Returns false if no rule in the list changes. */
static bool narrow_rules(struct mp rules, struct mp labels, struct buf *out)
{
    bool changed = false;
    record_list_auto struct record_list all = {.count = rules.count};
    mp_each(it, rules) {
        buf_auto struct buf selector = BUF_INIT;
        struct mp term = mp_get(it.value, "podAffinityTerm");
        bool is_weighted = term.type == MP_MAP;
        if (!label_keys_narrow(is_weighted ? term : it.value, labels, &selector)) {
            mp_put(&all.items, it.value);
            continue;
        }
        edit_put(&all.items, it.value,
                 is_weighted ? "podAffinityTerm.labelSelector" : "labelSelector",
                 buf_str(&selector));
        changed = true;
    }
    if (changed) record_write(out, FIELD_LIST(NULL, &all));
    return changed;
}

struct doc *label_keys_apply(struct doc *body)
{
    static const char *const lists[] = {
        "spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution",
        "spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution",
        "spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution",
        "spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution",
        "spec.topologySpreadConstraints"};
    /* Searching the bytes for the end of both field names is faster than looking into each list. */
    struct str spec = doc_path(body, "spec").raw;
    if (!spec.n || !memmem(spec.p, spec.n, "matchLabelKeys", strlen("matchLabelKeys"))) return body;
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        buf_auto struct buf rules = BUF_INIT;
        doc_auto struct doc *whole = doc_whole(body);
        if (!narrow_rules(doc_path(whole, lists[i]), doc_path(whole, "metadata.labels"), &rules))
            continue;
        doc_unref(body);
        body = edit_doc(whole, lists[i], buf_str(&rules));
    }
    return body;
}
