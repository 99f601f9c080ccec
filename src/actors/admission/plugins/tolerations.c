/* The DefaultTolerationSeconds admission plugin for new pods. Updates are handled in kube/defaults/adjust.c. */
#include "actors/admission/plugins/plugin.h"

#include "kube/defaults/tolerations.h"

bool admit_tolerations(struct admission_request *r)
{
    buf_auto struct buf list = BUF_INIT;
    if (tolerations_add_defaults(mp_path(r->body, "spec.tolerations"), &list))
        admission_set(r, "spec.tolerations", &list);
    return true;
}
