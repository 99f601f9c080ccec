#include "api/auth/viewer.h"

#include "api/auth/authorize.h"
#include "api/auth/delegation.h"
#include "api/auth/user_info.h"
#include "base/mem.h"

struct viewer {
    const struct authorizer *authorizer;
    struct request_user user;
    istr only; /* The namespace to which the request is confined, or NULL. */
    /* The remaining fields are set only on a shared recording. */
    struct source_reviews *reviews;
    struct review_wait *wait;
    struct buf user_info;
};

struct viewer *viewer_new(struct request *r)
{
    if (r->masters || !request_authorizer(r)) return NULL;
    struct viewer *v = mem_new(struct viewer);
    v->authorizer = request_authorizer(r);
    v->only = r->confined.ns;
    request_user_init(&v->user, r);
    if (!delegation_is_enabled(r->api)) return v;
    v->reviews = r->api->recording->access_reviews;
    v->wait = mem_new(struct review_wait);
    review_wait_init(v->wait, uv_now(r->api->options.loop));
    user_info_put_requester(r, &v->user_info);
    return v;
}

void viewer_free(struct viewer *v)
{
    if (!v) return;
    request_user_free(&v->user);
    if (v->wait) review_wait_cancel(v->wait);
    mem_free(v->wait);
    buf_free(&v->user_info);
    mem_free(v);
}

bool viewer_is_ready(const struct viewer *v)
{
    return !v || authorizer_table(v->authorizer);
}

bool viewer_waits(const struct viewer *v, void (*then)(void *arg), void *arg)
{
    return v && v->wait && review_wait_for(v->wait, then, arg);
}

const char *viewer_failure(const struct viewer *v)
{
    return v && v->wait ? v->wait->failure : NULL;
}

void viewer_give_up(const struct viewer *v)
{
    if (v && v->wait && !v->wait->failure)
        v->wait->failure = mem_strdup("the recorded cluster takes too long to review your "
                                      "permissions; try again, or ask about one namespace");
}

static bool viewer_has_role(const struct viewer *v, const struct rbac_access *a)
{
    return authorizer_decide(v->authorizer, &v->user.user, a, NULL) == ACCESS_ALLOWED;
}

static enum verdict viewer_ask(const struct viewer *v, const struct rbac_access *a)
{
    return delegation_decide_for(v->reviews, mp_read_buf(&v->user_info), a, v->wait);
}

/* A review for each object would overload the source, so the widest scope is tried first. A narrower one is tried only
 * if it is promising: a recorded role covers it, or the user works in that namespace. */
static bool viewer_source_allows(const struct viewer *v, const struct rbac_access *a)
{
    const struct rbac_access pods = {.verb = STR("list"), .resource = STR("pods"), .ns = a->ns};
    struct rbac_access wide = *a;
    wide.ns = wide.name = (struct str){0};
    enum verdict verdict = viewer_ask(v, &wide);
    if (verdict == ACCESS_REFUSED && a->ns.n) {
        wide.ns = a->ns;
        verdict = v->only || viewer_has_role(v, &wide) ? ACCESS_ALLOWED : viewer_ask(v, &pods);
        if (verdict == ACCESS_ALLOWED) verdict = viewer_ask(v, &wide);
    }
    if (verdict == ACCESS_REFUSED && a->name.n && viewer_has_role(v, a) &&
        !viewer_has_role(v, &wide))
        verdict = viewer_ask(v, a);
    return verdict == ACCESS_ALLOWED;
}

static bool viewer_allows(const struct viewer *v, const struct rbac_access *a)
{
    return v->reviews ? viewer_source_allows(v, a) : viewer_has_role(v, a);
}

static bool viewer_may_list(const struct viewer *v, struct rbac_access *a, const char *group)
{
    a->group = str_of(group);
    return viewer_allows(v, a);
}

bool viewer_covers(const struct viewer *v, const struct kind *kind, struct str ns, struct str name)
{
    if (!v || !v->only) return true;
    return kind == kind_namespace ? str_is(name, v->only) : kind->namespaced && str_is(ns, v->only);
}

bool viewer_may_read(const struct viewer *v, const struct kind *kind, struct str ns,
                     struct str name)
{
    if (!v) return true;
    if (!viewer_covers(v, kind, ns, name)) return false;
    struct rbac_access a = {.verb = STR("list"),
                            .resource = str_of(kind->resource),
                            .ns = kind == kind_namespace ? name : ns,
                            .name = name};
    if (viewer_may_list(v, &a, kind->group)) return true;
    /* A few kinds are served under two API groups. */
    for (unsigned i = 0; i < kind->version_count; i++)
        if (strcmp(kind->versions[i].group, kind->group) != 0 &&
            viewer_may_list(v, &a, kind->versions[i].group))
            return true;
    return false;
}

bool viewer_may_read_old_secret(const struct viewer *v, struct str ns, struct str name)
{
    struct rbac_access a = access_to_old_secrets(ns, name);
    if (!viewer_covers(v, kind_secret, ns, name)) return false;
    return !v || viewer_allows(v, &a);
}

bool viewer_may_review(const struct viewer *v, struct str ns)
{
    const struct rbac_access a = {
        .verb = STR("create"),
        .group = STR("authorization.k8s.io"),
        .resource = str_of(ns.n ? "localsubjectaccessreviews" : "subjectaccessreviews"),
        .ns = ns};
    return !v || viewer_allows(v, &a);
}
