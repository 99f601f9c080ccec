/* Watches a collection. Servers end watches after a time limit and when the client falls behind, so a watch resumes at
 * the last version that it has seen. If it cannot, the client fails. */
#pragma once

#include "client/concurrent/api_client.h"

struct api_watch_options {
    const char *path; /* The collection, with any selectors. It must outlive the client. */
    void (*event)(void *ctx, struct mp object, bool deleted);
    /* If this is set instead of `event`, it receives each event as text, which saves the time for parsing it. Only
     * the last one before an interruption is parsed. */
    void (*line)(void *ctx, struct str line);
    /* Called when the server no longer has the missed events. The watch then starts again with all existing objects. If
     * this is NULL, the client fails instead. */
    void (*expired)(void *ctx);
    void *ctx;
    bool is_multiplexed;
};

struct api_watch;
/* Starts a watch after `version`, or with all existing objects if that is empty. The client owns the watch. */
struct api_watch *api_watch_start(struct api_client *api, struct api_watch_options options,
                                  struct str version);
/* Returns whether the server has accepted the watch. */
bool api_watch_is_open(const struct api_watch *w);
/* These end one watch or all of them. No callback follows. */
void api_watch_stop(struct api_watch *w);
void api_stop_watches(struct api_client *api);
void api_free_watches(struct api_client *api); /* Only api_close calls this. */
