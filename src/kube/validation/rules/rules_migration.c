/* Validation rules for the status of a StorageVersionMigration, whose outcome is final. */
#include "kube/validation/checker.h"

#include "proto/object/condition.h"

static bool has_outcome(struct mp status, const char *type)
{
    return mp_is(mp_get(condition_find(mp_get(status, "conditions"), str_of(type)), "status"),
                 "True");
}

check_fn check_migration_status;
void check_migration_status(struct checker *c, const struct check_scope *at)
{
    struct mp version = check_get(at, "resourceVersion"), conditions = check_get(at, "conditions");
    struct mp old_version = mp_get(at->old, "resourceVersion");
    bool succeeded = has_outcome(at->object, "Succeeded"),
         failed = has_outcome(at->object, "Failed");
    uint64_t revision;
    if (!check_writes_status(c)) return;
    if (!check_empty(version) && !str_to_u64(mp_str(version), &revision))
        check_invalid(c, "resourceVersion", version, "resource version is not well formed");
    if (!check_empty(old_version) && !mp_same(version, old_version))
        check_invalid_str(c, "resourceVersion", mp_str(version), "field is immutable");
    if (succeeded && failed)
        check_invalid(c, "conditions", conditions,
                      "Both success and failed conditions cannot be true at the same time");
    if (!succeeded && has_outcome(at->old, "Succeeded"))
        check_invalid(c, "conditions", conditions,
                      "Success condition cannot be set to false once it is true");
    if (!failed && has_outcome(at->old, "Failed"))
        check_invalid(c, "conditions", conditions,
                      "Failed condition cannot be set to false once it is true");
}
