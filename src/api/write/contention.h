/* Repeats a write that has lost the race for an object, so that a client that names no version never sees a conflict.
 *
 * A request's first attempt starts at once. If it loses, the request joins the object's line, in which only one request
 * at a time has the turn. Concurrent writes thus need about two attempts each, however many there are. Each API
 * instance has its own lines, and the leader arbitrates between them (actors/system/precedence.c). */
#pragma once

#include "actors/objects/command/command.h"
#include "api/server/request.h"

/* A request's place in a line. It is part of the handler's state, and starts zeroed. */
struct contender {
    struct contention_line *line; /* The line, or NULL before the first loss. */
    struct list link;
    struct task task;
    struct request *request;
    request_handler *again;
    uint64_t lost_revision; /* The version on which the last rejected attempt was based. */
    uint64_t began_ms;      /* When the request first had the turn, or 0. */
};

/* Makes the command conditional on `base`, the version from which it was computed. */
void contender_mark_command(const struct contender *c, const struct object *base,
                            struct command *command);
/* Handles the result of a command that was conditional on `base`. If another write may have come first, it returns
 * true, and either calls `again` in a later turn of the loop or responds with a timeout. Otherwise the result is
 * final. */
bool contender_retry(struct contender *c, struct request *r, const struct object *base,
                     const struct result *result, request_handler *again);
/* Leaves the line, if the request is in one. The handler must call this before it frees its state. */
void contender_leave(struct contender *c);
/* Ends the turns that have lasted too long. */
void contention_tick(struct api *a, uint64_t now_ms);
