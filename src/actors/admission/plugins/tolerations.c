/* DefaultTolerationSeconds, for new pods; kube/defaults/adjust.c handles updates. */
#include "actors/admission/plugins/plugin.h"

#include "kube/defaults/tolerations.h"

bool admit_tolerations(struct admission_request *r)
{
    buf_auto struct buf list = BUF_INIT;
    if (tolerations_add_defaults(mp_path(r->body, "spec.tolerations"), &list))
        admission_set(r, "spec.tolerations", &list);
    return true;
}
