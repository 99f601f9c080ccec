#include "master/core/retention_kinds.h"

#include "master/core/core_internal.h"

/* Returns the CRD that `key` names by its singular or short name instead of its plural, or NULL. */
static const struct actor *definition_meant(struct world *w, const char *key)
{
    const char *dot = strchr(key, '.');
    if (!kind_key_is_custom(str_of(key)) || world_get(w, kind_crd, NULL, str_of(key))) return NULL;
    const struct str word = {key, (size_t)(dot - key)};
    for (struct actor *a = world_first(w, kind_crd, NULL); a; a = world_next(a, NULL)) {
        struct mp names = doc_path(a->object->body, "spec.names");
        if (!mp_is(doc_path(a->object->body, "spec.group"), dot + 1)) continue;
        if (str_eq(mp_str(mp_get(names, "singular")), word)) return a;
        mp_each(it, mp_get(names, "shortNames"))
            if (str_eq(mp_str(it.value), word)) return a;
    }
    return NULL;
}

/* Reports the custom resources in --keep-past that have no CRD. They do not block drops, because the CRD may have been
 * deleted or may be installed later. */
static void report_unknown_kinds(struct core *core, const struct keep_policy *policy)
{
    buf_auto struct buf lines = BUF_INIT;
    for (unsigned i = 0; i < policy->rule_count; i++) {
        const struct kind *kind = policy->rules[i].kind;
        if (!kind || !kind->custom || world_get(core->world, kind_crd, NULL, str_of(kind->key)) ||
            definition_meant(core->world, kind->key))
            continue;
        advice_put_problem(&lines, ADVICE(ADVICE_DEFINE_RESOURCE),
                           "its --keep-past names %s, but there is no such custom resource",
                           kind->key);
    }
    health_problem_set_lines(&core->health_problems, HEALTH_KEEP_PAST_UNKNOWN, HEALTH_NOTICE,
                             buf_str(&lines));
}

bool retention_kinds_check(struct core *core, const struct keep_policy *policy)
{
    report_unknown_kinds(core, policy);
    for (unsigned i = 0; i < policy->rule_count; i++) {
        const struct kind *kind = policy->rules[i].kind;
        const struct actor *meant = kind ? definition_meant(core->world, kind->key) : NULL;
        if (!meant) continue;
        health_problem_set(&core->health_problems, HEALTH_KEEP_PAST_KIND, HEALTH_NOTICE,
                           ADVICE(ADVICE_CORRECT_RESOURCE, .subject = meant->object->id->name),
                           "its --keep-past names %s, so no history is dropped", kind->key);
        return false;
    }
    health_problem_clear(&core->health_problems, HEALTH_KEEP_PAST_KIND);
    return true;
}
