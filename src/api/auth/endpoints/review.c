/* Serves reviews such as TokenReview and SubjectAccessReview. A review is a query that is posted as an object and
 * answered in its status, and nothing is stored. The access reviews are in review_access.c. */
#include "api/auth/endpoints/review.h"

#include "actors/system/gate.h"
#include "api/admission/admit.h"
#include "api/auth/bearer.h"
#include "api/auth/credentials/account_claims.h"
#include "api/auth/credentials/auth.h"
#include "api/auth/endpoints/handlers.h"
#include "api/auth/user_info.h"
#include "api/encoding/versions.h"
#include "api/server/body.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"
#include "proto/record/record.h"

struct posted_review {
    struct buf doc; /* The review after admission. */
    bool dry_run;
};

static void posted_review_free(void *state)
{
    struct posted_review *v = state;
    buf_free(&v->doc);
    mem_free(v);
}

void review_answer(struct request *r, const struct buf *status)
{
    struct posted_review *v = r->state;
    buf_auto struct buf all = BUF_INIT;
    const char *kind = r->route.kind->kind;
    const struct mp doc = mp_read_buf(&v->doc);
    bool is_about_user = strcmp(kind, "SelfSubjectReview") == 0;
    /* Kubernetes answers these two kinds with a new object, and the others with the one that was posted. */
    if (is_about_user || strcmp(kind, "SelfSubjectRulesReview") == 0) {
        struct record_field created =
            FIELD_TIME("creationTimestamp", gate_wall_s(r->api->options.gate));
        record_write(&all, RECORD(FIELD_COPY("kind", doc), FIELD_COPY("apiVersion", doc),
                                  FIELD_MAP("metadata", FIELD_IF(is_about_user, created)),
                                  FIELD_IF(!is_about_user, FIELD_MAP("spec", FIELD_NONE)),
                                  FIELD_VALUE("status", status)));
    } else {
        edit_put(&all, doc, "status", buf_str(status));
    }
    reply_doc(r, 201, mp_read_buf(&all));
}

struct mp review_spec(const struct request *r)
{
    const struct posted_review *v = r->state;
    return mp_get(mp_read_buf(&v->doc), "spec");
}

/* --- TokenReview --- */

static void answer_user(struct request *r, istr name, const struct account_user *account)
{
    const struct posted_review *v = r->state;
    struct str token = mp_str(mp_path(mp_read_buf(&v->doc), "spec.token"));
    buf_auto struct buf status = BUF_INIT, user = BUF_INIT, ours = BUF_INIT;
    if (name) {
        account_put_wanted_audience(mp_get(review_spec(r), "audiences"), &ours);
        user_info_put(r, name, account, token, &user);
        record_write(&status, RECORD(FIELD_BOOL("authenticated", true),
                                     FIELD_VALUE("audiences",
                                                 account ? account->audiences : mp_read_buf(&ours)),
                                     FIELD_VALUE("user", &user)));
    } else {
        record_write(&status, RECORD(FIELD_MAP("user", FIELD_NONE),
                                     FIELD_TEXT("error", "invalid bearer token")));
    }
    review_answer(r, &status);
}

static void answer_account(struct request *r, const struct account_user *account)
{
    answer_user(r, account ? account->name : NULL, account);
}

static void answer_token(struct request *r)
{
    struct posted_review *v = r->state;
    struct mp spec = mp_get(mp_read_buf(&v->doc), "spec");
    struct mp audiences = mp_get(spec, "audiences");
    struct str token = mp_str(mp_get(spec, "token"));
    if (bearer_identify(r, token, audiences, answer_account)) return;
    bool known = token.n && account_audience_is_ours(audiences);
    answer_user(r, known ? auth_token_user(r->api->auth, token) : NULL, NULL);
}

/* --- SelfSubjectReview --- */

static void answer_self_as(struct request *r, const struct account_user *account)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    buf_auto struct buf status = BUF_INIT, user = BUF_INIT;
    if (r->impersonates || r->oidc_user)
        user_info_put_requester(r, &user);
    else
        user_info_put(r, r->user, account, token, &user);
    record_write(&status, RECORD(FIELD_VALUE("userInfo", &user)));
    review_answer(r, &status);
}

static void answer_self(struct request *r)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    if (r->impersonates || !bearer_identify(r, token, (struct mp){0}, answer_self_as))
        answer_self_as(r, NULL);
}

static const struct {
    const char *kind;
    void (*answer)(struct request *r);
} reviews[] = {
    {.kind = "TokenReview", .answer = answer_token},
    {.kind = "SelfSubjectReview", .answer = answer_self},
    {.kind = "SelfSubjectAccessReview", .answer = review_own_access},
    {.kind = "SubjectAccessReview", .answer = review_access},
    {.kind = "LocalSubjectAccessReview", .answer = review_access},
    {.kind = "SelfSubjectRulesReview", .answer = review_own_rules},
};

static void review_validated(struct request *r, struct mp doc)
{
    (void)doc;
    for (size_t i = 0; i < COUNT_OF(reviews); i++)
        if (strcmp(reviews[i].kind, r->route.kind->kind) == 0) {
            reviews[i].answer(r);
            return;
        }
    reply_no_such_method(r);
}

static void review_admit(struct request *r, struct mp doc, enum review_phase phase, admit_fn *then)
{
    const struct posted_review *v = r->state;
    const struct admit a = {RULE_CREATE, mp_str(mp_path(doc, "metadata.name")), doc,
                            .dry_run = v->dry_run};
    admit_request(r, &a, phase, then);
}

static void review_mutated(struct request *r, struct mp stored)
{
    struct posted_review *v = r->state;
    buf_auto struct buf own = BUF_INIT;
    struct mp doc = version_from_stored(r->route.served, stored, &own);
    if (!body_check_path(r, doc) || !review_check(r, doc)) return;
    record_write(&v->doc, FIELD_EDIT(NULL, doc, FIELD_TEXT("kind", r->route.kind->kind),
                                     FIELD_TEXT("apiVersion", r->route.served->api_version)));
    review_admit(r, stored, REVIEW_VALIDATE, review_validated);
}

static void review_read(struct request *r)
{
    struct write_options options;
    buf_auto struct buf body = BUF_INIT, pruned = BUF_INIT, placed = BUF_INIT, own = BUF_INIT;
    struct posted_review *v = r->state;
    if (!write_options_parse(r, &options)) return;
    if (!body_read(r, r->route.served->type, false, &body)) return;
    struct mp doc = mp_read_buf(&body);
    if (!body_check_kind(r, doc) || !body_check_path(r, doc)) return;
    if (!body_check_structure(r, &options, doc, &pruned)) return;
    v->dry_run = options.dry_run;
    doc = mp_read_buf(&pruned);
    if (r->route.ns.p) {
        record_write(&placed, FIELD_EDIT(NULL, doc,
                                         FIELD_EDIT("metadata", mp_get(doc, "metadata"),
                                                    FIELD_TEXT("namespace", r->route.ns))));
        doc = mp_read_buf(&placed);
    }
    review_admit(r, version_to_stored(r->route.served, doc, &own), REVIEW_MUTATE, review_mutated);
}

void serve_review(struct request *r)
{
    r->state = mem_new(struct posted_review);
    r->state_free = posted_review_free;
    if (!accept_plain(http_header(r->x, "Accept"))) {
        /* A review cannot be returned as a Table. */
        reply_error(r, 406, NULL, "only the following media types are accepted: application/json");
        return;
    }
    review_read(r);
}
