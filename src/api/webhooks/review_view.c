#include "api/webhooks/webhooks_internal.h"
#include "kube/crd/served.h"

void review_view_free(struct review_view *w)
{
    buf_free(&w->object);
    buf_free(&w->old);
    buf_free(&w->request);
    buf_free(&w->space);
}

static void fill(struct review_view *w, const struct admission_call *v,
                 const struct kind_version *version)
{
    const struct review *r = v->r;
    review_view_free(w);
    *w = (struct review_view){.version = version, .changes = v->changes};
    subject_put(&v->subject, version, false, &w->object);
    subject_put(&v->subject, version, true, &w->old);
    admission_request_put(&v->subject, version, &w->request);
    if (r->space && r->kind != kind_namespace)
        served_put_doc(r->space, &kind_namespace->versions[0], &w->space);
    w->access =
        (struct policy_access){v->w->policies.roles, mp_get(mp_read_buf(&w->request), "userInfo")};
}

struct policy_input review_view_make(struct review_view *w, const struct admission_call *v,
                                     const struct kind_version *version)
{
    if (w->version != version || w->changes != v->changes) fill(w, v, version);
    w->authorizer = (struct cel_authorizer){&w->access, policy_access_decide};
    return (struct policy_input){.object = mp_read_buf(&w->object),
                                 .old_object = mp_read_buf(&w->old),
                                 .request = mp_read_buf(&w->request),
                                 .namespace_object = mp_read_buf(&w->space),
                                 .authorizer = &w->authorizer};
}
