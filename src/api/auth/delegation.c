#include "api/auth/delegation.h"

#include "api/auth/user_info.h"
#include "api/server/reply.h"
#include "proto/object/object_fields.h"

static struct review_wait *delegation_wait_of(struct request *r)
{
    if (r->review_wait) return r->review_wait;
    r->review_wait = mem_new(struct review_wait);
    review_wait_init(r->review_wait, uv_now(r->api->options.loop));
    return r->review_wait;
}

static void delegation_resume(void *request)
{
    struct request *r = request;
    if (!r->x) return;
    request_ref(r);
    request_clear_state(r);
    r->step(r);
    request_unref(r);
}

/* The response has no Retry-After header, so that kubectl shows the reason at once. */
void delegation_wait(struct request *r)
{
    if (review_wait_for(r->review_wait, delegation_resume, r)) return;
    /* The reason may name addresses or quote a credential plugin, which is not for strangers. */
    const char *why = r->user ? r->review_wait->failure
                              : "cannot ask the recorded cluster about your token: it must be "
                                "reachable, and allow the recorder to create TokenReviews";
    reply_status(r, &(struct status){.code = 503, .message = why});
}

/* A review without audiences accepts only the tokens that are meant for the source's API server. */
void delegation_identify(struct request *r, struct str token, account_then_fn *then)
{
    buf_auto struct buf json = BUF_INIT;
    if (!token.n || !str_is_utf8(token)) {
        then(r, NULL);
        return;
    }
    record_write_json(&json, RECORD(FIELD_TEXT("apiVersion", "authentication.k8s.io/v1"),
                                    FIELD_TEXT("kind", "TokenReview"),
                                    FIELD_MAP("spec", FIELD_TEXT("token", token))));
    struct api_recording *c = r->api->recording;
    const struct digest digest = digest_of(token.p, token.n);
    struct digest *valid = &c->valid_tokens[digest.lane[0] % COUNT_OF(c->valid_tokens)];
    bool was_valid = digest_equal(valid, &digest);
    struct mp status = source_reviews_ask(was_valid ? c->token_reviews : c->new_token_reviews,
                                          buf_str(&json), delegation_wait_of(r));
    struct mp user = mp_get(status, "user");
    struct str name = mp_str(mp_get(user, "username"));
    if (status.type == MP_END) {
        delegation_wait(r);
    } else if (!mp_bool(mp_get(status, "authenticated"), false) || !name.n ||
               str_is(name, "system:anonymous")) {
        if (was_valid) *valid = (struct digest){0};
        then(r, NULL);
    } else {
        *valid = digest;
        doc_auto struct doc *info =
            RECORD_DOC(FIELD_TEXT("username", name), FIELD_COPY("uid", user),
                       FIELD_ARRAY("groups", FIELD_ITEMS_OF(mp_get(user, "groups"))),
                       FIELD_COPY("extra", user));
        then(r, &(struct account_user){.name = istr_get(name), .info = info});
    }
}

bool delegation_admits_body(const struct api *a, struct http_exchange *x)
{
    enum { UNREVIEWED_BODY_MAX = 16 * 1024 };
    uint64_t length;
    return delegation_is_enabled(a) && http_header(x, "Authorization").n &&
           str_to_u64(http_header(x, "Content-Length"), &length) && length <= UNREVIEWED_BODY_MAX;
}

enum verdict delegation_decide_for(struct source_reviews *reviews, struct mp user,
                                   const struct rbac_access *a, struct review_wait *wait)
{
    buf_auto struct buf json = BUF_INIT;
    const struct record_field attributes =
        a->path.p ? FIELD_MAP("nonResourceAttributes", FIELD_TEXT("verb", a->verb),
                              FIELD_TEXT("path", a->path))
                  : FIELD_MAP("resourceAttributes", FIELD_TEXT("verb", a->verb),
                              FIELD_TEXT("group", a->group), FIELD_TEXT("resource", a->resource),
                              FIELD_TEXT("subresource", a->subresource),
                              FIELD_TEXT("namespace", a->ns), FIELD_TEXT("name", a->name));
    record_write_json(&json, RECORD(FIELD_TEXT("apiVersion", "authorization.k8s.io/v1"),
                                    FIELD_TEXT("kind", "SubjectAccessReview"),
                                    FIELD_MAP("spec", FIELD_TEXT("user", mp_get(user, "username")),
                                              FIELD_COPY("uid", user), FIELD_COPY("groups", user),
                                              FIELD_COPY("extra", user), attributes)));
    struct mp status = source_reviews_ask(reviews, buf_str(&json), wait);
    if (status.type == MP_END) return ACCESS_UNKNOWN;
    return mp_bool(mp_get(status, "allowed"), false) ? ACCESS_ALLOWED : ACCESS_REFUSED;
}

enum verdict delegation_decide(struct request *r, const struct rbac_access *a)
{
    buf_auto struct buf user = BUF_INIT;
    user_info_put_requester(r, &user);
    return delegation_decide_for(r->api->recording->access_reviews, mp_read_buf(&user), a,
                                 delegation_wait_of(r));
}
