/* Sends one type of review, such as TokenReview, to a recording's source, and caches the results. Equal reviews share
 * one call. Nothing blocks: a caller that gets no result waits, and then asks again. */
#pragma once

#include "api/source/source_client.h"
#include "proto/codec/mp.h"

struct source_reviews;
/* `path` is the collection to which the reviews are posted. Reviews beyond `running_max` fail. */
struct source_reviews *source_reviews_new(struct source_client *client, struct uv_loop_s *loop,
                                          const char *path, unsigned running_max);
void source_reviews_tick(struct source_reviews *s); /* `s` may be NULL. */

/* The state of a request that needs reviews. */
struct review_wait {
    struct list link;
    /* The loop's time at the start of the request. The age of a result is measured from this time, so that the first
     * result does not expire while the request waits for the second. */
    uint64_t began_ms;
    char *failure; /* Why a review has failed, or NULL. All later ones then fail too. */
    void (*then)(void *arg);
    void *arg;
};
void review_wait_init(struct review_wait *w, uint64_t now_ms);
void review_wait_cancel(struct review_wait *w); /* Frees the contents. No callback follows. */
/* If the result of an earlier source_reviews_ask is outstanding, returns true and calls `then` when it arrives. */
bool review_wait_for(struct review_wait *w, void (*then)(void *arg), void *arg);

/* Returns the review's status, which is valid until the next call. Its type is MP_END if the review is under way or has
 * failed. */
struct mp source_reviews_ask(struct source_reviews *s, struct str json, struct review_wait *w);
