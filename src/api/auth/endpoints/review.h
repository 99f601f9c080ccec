/* Declarations shared by the files that validate and answer review requests, such as TokenReview and
 * SubjectAccessReview (review.c). */
#pragma once

#include "api/server/request.h"

/* Validates the review's spec. Returns false, after sending an error response, if the spec is invalid. */
bool review_check(struct request *r, struct mp doc);
/* Returns the spec of the review that this request posted. */
struct mp review_spec(const struct request *r);
/* Responds with the posted review and this status. */
void review_answer(struct request *r, const struct buf *status);

/* Answers an access review for the user that the review names (review_access.c). */
void review_access(struct request *r);
/* Answers an access review for the user who made the request. */
void review_own_access(struct request *r);
void review_own_rules(struct request *r);
