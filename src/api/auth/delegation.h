/* A shared recording leaves authentication and authorization to its source, through TokenReviews and
 * SubjectAccessReviews. The recorded roles grant nothing: they may be outdated, and the source may have other
 * authorizers. If the source gives no result, access is refused.
 *
 * A request that needs a result that is not cached waits for it, and then repeats its current step (r->step). */
#pragma once

#include "api/auth/authorizer.h"
#include "api/auth/credentials/account_token.h"
#include "api/server/recording_mode.h"
#include "api/source/source_reviews.h"

static inline bool delegation_is_enabled(const struct api *a)
{
    return a->recording && a->recording->access_reviews;
}

/* Authenticates a bearer token. Either it calls `then` at once, or it acts like delegation_wait. */
void delegation_identify(struct request *r, struct str token, account_then_fn *then);
/* Returns whether the request's body is small enough to be read before its token has been reviewed. */
bool delegation_admits_body(const struct api *a, struct http_exchange *x);

/* Decides for the user with this UserInfo. ACCESS_UNKNOWN means that the review is under way or has failed. */
enum verdict delegation_decide_for(struct source_reviews *reviews, struct mp user,
                                   const struct rbac_access *a, struct review_wait *wait);
enum verdict delegation_decide(struct request *r, const struct rbac_access *a);
/* After ACCESS_UNKNOWN, repeats the request's step once there is a result, or responds with the failure. */
void delegation_wait(struct request *r);
