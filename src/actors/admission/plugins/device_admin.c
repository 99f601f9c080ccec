#include "actors/admission/plugins/device_admin.h"

#include "proto/object/pod_claims.h"

#include <stdio.h>

#define ADMIN_ACCESS_LABEL "resource.kubernetes.io/admin-access"
#define ADMIN_ACCESS_REFUSAL                                                                       \
    "Forbidden: admin access to devices requires the `" ADMIN_ACCESS_LABEL                         \
    ": true` label on the containing namespace"

/* `list` has the path `field` in messages, and each of its items may ask for admin access at `flag`. */
static bool admin_access_check(struct world *w, const struct actor *a, struct mp list,
                               const char *field, const char *flag, struct decision *out)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        if (!mp_bool(mp_path(it.value, flag), false)) continue;
        const struct object *ns = world_get(w, kind_namespace, NULL, istr_str(a->ns));
        if (ns && mp_is(mp_get(object_labels(ns), ADMIN_ACCESS_LABEL), "true")) return true;
        char path[80];
        snprintf(path, sizeof path, "%s[%u].adminAccess", field, i);
        decision_invalid(out, a, "%s: " ADMIN_ACCESS_REFUSAL, path);
        out->result.cause = (struct result_cause){.reason = "FieldValueForbidden",
                                                  .field = istr_of(path),
                                                  .message = ADMIN_ACCESS_REFUSAL};
        return false;
    }
    return true;
}

bool admit_device_admin(struct admission_request *r)
{
    static const char field[] = "spec.devices.requests";
    struct mp claim = r->actor->kind == kind_resourceclaim ? r->body : mp_get(r->body, "spec");
    return admin_access_check(r->world, r->actor, mp_path(claim, field), field,
                              "exactly.adminAccess", r->out);
}

bool device_admin_allows_status(struct world *w, const struct actor *claim,
                                const struct doc *status, struct decision *out)
{
    /* An allocation is immutable, so it is checked only once. */
    return resource_claim_is_allocated(claim->object) ||
           admin_access_check(w, claim, doc_path(status, "allocation.devices.results"),
                              "status.allocation.devices.results", "adminAccess", out);
}
