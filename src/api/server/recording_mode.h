/* The parts of an API instance that exist only if it serves a recording (proto/log/recording.h). */
#pragma once

#include "api/server/request.h"

struct api_recording {
    struct source_client *source; /* This is NULL if the recorder is offline. */
    /* These are NULL unless the recording is shared. Anybody can send new tokens, so those have their own queue. */
    struct source_reviews *new_token_reviews, *token_reviews, *access_reviews;
    /* The digests of tokens that were valid at their last review. Each has one possible slot. */
    struct digest valid_tokens[4096];
};

/* Returns NULL unless the instance serves a recording. Otherwise it also removes the options through which recorded
 * objects could take effect. */
struct api_recording *api_recording_new(struct api_options *options);
/* The remaining functions do nothing on an ordinary cluster. */
void api_recording_tick(struct api *a);
/* If a recording cannot serve this request for a resource, responds with the reason and returns true. */
bool api_recording_refuses(struct request *r, bool reads);
