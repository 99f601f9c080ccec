/* The handlers for token reviews, access reviews and service account tokens.
 *
 * Each handler sends the response, either immediately or later. */
#pragma once

struct request;

/* Serves TokenReview, SubjectAccessReview and the other review kinds. */
void serve_review(struct request *r);
void serve_token(struct request *r); /* Serves POST serviceaccounts/NAME/token. */
void openid_configuration(struct request *r);
void openid_keys(struct request *r);
void serve_revoke_node(struct request *r);
