/* Limits the resource claims of a new pod, because the scheduler handles all of them in one step. Unlike a validation
 * rule, this also covers the pods of controllers. */
#include "actors/admission/plugins/plugin.h"

bool admit_claim_count(struct admission_request *r)
{
    enum { POD_CLAIMS_MAX = 128 };
    unsigned count = mp_items(mp_path(r->body, "spec.resourceClaims")).left;
    if (count <= POD_CLAIMS_MAX) return true;
    return admission_forbid(r,
                            "spec.resourceClaims has %u entries, but at most %d are allowed; "
                            "request several devices in each claim",
                            count, POD_CLAIMS_MAX);
}
