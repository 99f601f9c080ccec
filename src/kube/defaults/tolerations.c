#include "kube/defaults/tolerations.h"

#include "proto/record/record.h"

enum { TOLERATION_S = 300, TAINTS = 2 };

static const char *const taints[TAINTS] = {"node.kubernetes.io/not-ready",
                                           "node.kubernetes.io/unreachable"};

static bool tolerates_no_execute(struct mp tolerations, const char *key)
{
    mp_each(it, tolerations) {
        struct str k = mp_str(mp_get(it.value, "key"));
        struct str effect = mp_str(mp_get(it.value, "effect"));
        if ((!k.n || str_is(k, key)) && (!effect.n || str_is(effect, "NoExecute"))) return true;
    }
    return false;
}

bool tolerations_are_disabled;

bool tolerations_add_defaults(struct mp given, struct buf *out)
{
    if (tolerations_are_disabled) return false;
    struct record_field rest =
        FIELD_GROUP(FIELD_TEXT("operator", "Exists"), FIELD_TEXT("effect", "NoExecute"),
                    FIELD_INT("tolerationSeconds", TOLERATION_S));
    record_list_auto struct record_list added = {0};
    for (unsigned i = 0; i < TAINTS; i++)
        if (!tolerates_no_execute(given, taints[i]))
            record_list_add(&added, RECORD(FIELD_TEXT("key", taints[i]), rest));
    if (!added.count) return false;
    record_write(out,
                 FIELD_ARRAY(NULL, FIELD_ITEMS_OF(given), FIELD_ITEMS_OF(record_list_end(&added))));
    return true;
}
